"""A callback that joins `model.fit` of Keras 3 to the training."""

import os
from collections.abc import Callable, Mapping
from typing import Any

import keras
import numpy as np

from .errors import CodeError
from .loop import Loop
from .pulled import frozen_digest_in, misfit, other_base
from .tensors import Weights, digest_of, first_difference, load_weights, shapes_of


class Join(keras.callbacks.Callback):  # type: ignore[misc]
    """Exchanges weights after every `learning.localSteps` batches. In a training pod, `fit` ends the process.

    `evaluate()` returns a loss or metrics with a loss, for example from `model.evaluate(..., return_dict=True)`.
    `rows` is the number of this validator's training rows.
    """

    def __init__(
        self, evaluate: Callable[[], Mapping[str, Any] | float], rounds: int | None = None, rows: int | None = None
    ) -> None:
        super().__init__()
        self._evaluate = evaluate
        self._rounds = rounds
        self._rows = rows

    def on_train_begin(self, logs: object = None) -> None:
        if self.model.steps_per_execution != 1:
            raise CodeError("Rounds are counted in single batches. Compile the model without steps_per_execution.")
        batches = self.params.get("steps")
        max_steps = batches * self.params["epochs"] if batches else None
        self._loop = Loop(_KerasModel(lambda: self.model, self._evaluate), self._rounds, self._rows, max_steps)
        self._loop.reseed()

    def on_train_batch_begin(self, batch: int, logs: object = None) -> None:
        self._loop.reseed()

    def on_train_batch_end(self, batch: int, logs: object = None) -> None:
        self._loop.step()

    def on_train_end(self, logs: object = None) -> None:
        self._loop.finish()


def load(model: Any, path: str | os.PathLike[str], *, check_frozen: bool = True) -> None:
    """Loads what `murmur pull` has written into a Keras model. `path` is model.safetensors or its folder.

    The weights that the file lacks must be those of the training, which is checked unless `check_frozen` is false.
    """
    weights, frozen = load_weights(path), frozen_digest_in(path)
    named = _float_weights(model)
    expected = {name: weight for name, weight in named.items() if name in weights or frozen is None}
    if difference := first_difference(shapes_of(expected), weights):
        raise misfit(path, difference)
    if check_frozen and _digest({name: weight for name, weight in named.items() if name not in weights}) != frozen:
        raise other_base(path)
    for name, array in weights.items():
        named[name].assign(array)


def _float_weights(model: Any) -> dict[str, Any]:
    """Layers are named by a counter of the process, so a position is the only name that is the same everywhere."""
    if not model.built:
        raise CodeError("The model has no weights yet. Begin it with keras.Input, or call model.build.")
    return {f"{at}.{weight.name}": weight for at, weight in enumerate(model.weights) if "float" in weight.dtype}


def _digest(weights: Mapping[str, Any]) -> str | None:
    arrays = ((name, np.asarray(weight.numpy(), np.float32)) for name, weight in weights.items())
    return digest_of(arrays) if weights else None


class _KerasModel:
    """Exchanges the float weights of layers that are not frozen, which include the statistics of BatchNorm."""

    def __init__(self, model: Callable[[], Any], evaluate: Callable[[], Any]) -> None:
        # With JAX, the variables are out of date during `fit` until a callback asks for the model.
        self._model = model
        self._evaluate = evaluate
        named = _float_weights(model())
        if not model().trainable_weights:
            raise CodeError("The model has no trainable weights. Set trainable on the layers that should learn.")
        # `_flatten_layers` is private, but nothing public lists nested layers.
        frozen = {id(weight) for layer in model()._flatten_layers() if not layer.trainable for weight in layer.weights}
        frozen -= {id(weight) for weight in model().trainable_weights}
        self._frozen = {name: weight for name, weight in named.items() if id(weight) in frozen}
        self._exchanged = {name: weight for name, weight in named.items() if id(weight) not in frozen}
        self.shapes = shapes_of(self._exchanged)

    def frozen_digest(self) -> str | None:
        self._model()
        return _digest(self._frozen)

    def weights(self) -> Weights:
        self._model()
        return {name: np.asarray(weight.numpy(), np.float32) for name, weight in self._exchanged.items()}

    def set_weights(self, weights: Weights) -> None:
        self._model()
        for name, weight in self._exchanged.items():
            weight.assign(weights[name])

    def evaluate(self) -> Any:
        """`model.evaluate` resets the metrics, which `fit` goes on to use for the present epoch."""
        saved = [(variable, np.array(variable.numpy())) for variable in self._model().metrics_variables]
        try:
            return self._evaluate()
        finally:
            for variable, value in saved:
                variable.assign(value)
