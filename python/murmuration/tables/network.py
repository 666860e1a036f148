"""Computes the layers of a pulled model.json with NumPy. These are the layers of the presets for tables."""

import json
import math
from collections.abc import Callable
from pathlib import Path
from typing import Any

import numpy
from numpy.typing import NDArray

Values = NDArray[numpy.float64]
Layer = Callable[[Values], Values]

# TableModel scales the input itself, with more digits than this layer has.
_SCALING_LAYER = "input_scaling"
_BATCH_ROWS = 1024
_OTHER_RUNTIME = "Pull it with --format onnx, and give TableModel.features(rows) to ONNX Runtime."


def _softmax(x: Values) -> Values:
    powers = numpy.exp(x - x.max(axis=1, keepdims=True))
    return numpy.asarray(powers / powers.sum(axis=1, keepdims=True))


_ACTIVATIONS: dict[str, Layer] = {
    "linear": lambda x: x,
    "relu": lambda x: numpy.maximum(x, 0),
    "tanh": numpy.tanh,
    "sigmoid": lambda x: 0.5 + 0.5 * numpy.tanh(x / 2),
    "softmax": _softmax,
}


class Network:
    """A chain of layers, from scaled features to the answers."""

    def __init__(self, folder: Path) -> None:
        path = folder / "model.json"
        if not path.is_file():
            raise FileNotFoundError(f"{path} does not exist. Run murmur pull again, with --format tfjs.")
        model = json.loads(path.read_text(encoding="utf-8"))
        topology = model["modelTopology"]
        if topology["class_name"] != "Sequential":
            raise ValueError(f"TableModel cannot compute a model whose layers branch. {_OTHER_RUNTIME}")
        weights = _read_weights(folder, model["weightsManifest"])
        self._layers = [
            _layer_of(layer["class_name"], layer["config"], weights.get(layer["config"]["name"], {}))
            for layer in topology["config"]["layers"]
            if layer["config"]["name"] != _SCALING_LAYER
        ]

    def run(self, scaled: Values) -> Values:
        batches = numpy.array_split(scaled, 1 + len(scaled) // _BATCH_ROWS)
        return numpy.concatenate([self._run_batch(batch) for batch in batches])

    def _run_batch(self, values: Values) -> Values:
        for layer in self._layers:
            values = layer(values)
        return values


def _read_weights(folder: Path, groups: list[dict[str, Any]]) -> dict[str, dict[str, Values]]:
    """Returns the weights by the name of their layer, and their name within it."""
    weights: dict[str, dict[str, Values]] = {}
    for group in groups:
        values = numpy.frombuffer(b"".join((folder / name).read_bytes() for name in group["paths"]), "<f4")
        start = 0
        for weight in group["weights"]:
            layer, _, name = weight["name"].rpartition("/")
            end = start + math.prod(weight["shape"])
            weights.setdefault(layer, {})[name] = values[start:end].reshape(weight["shape"]).astype(numpy.float64)
            start = end
    return weights


def _layer_of(kind: str, config: dict[str, Any], weights: dict[str, Values]) -> Layer:
    activation = config.get("activation") or "linear"
    if activation not in _ACTIVATIONS:
        raise ValueError(f"TableModel cannot compute the activation {activation}. {_OTHER_RUNTIME}")
    activate = _ACTIVATIONS[activation]
    if kind == "Dense":
        return lambda x: activate(x @ weights["kernel"] + weights.get("bias", 0.0))
    if kind in ("Activation", "Dropout", "Flatten"):
        return activate
    if kind == "ReLU":
        return lambda x: numpy.clip(x, 0, config.get("max_value"))
    if kind == "Rescaling":
        return lambda x: numpy.asarray(x * config["scale"] + config["offset"])
    if kind == "BatchNormalization":
        factor = weights.get("gamma", 1.0) / numpy.sqrt(weights["moving_variance"] + config["epsilon"])
        return lambda x: numpy.asarray((x - weights["moving_mean"]) * factor + weights.get("beta", 0.0))
    raise ValueError(f"TableModel cannot compute the layer {kind}. {_OTHER_RUNTIME}")
