"""A callback that joins `model.fit` of Keras 3 to the training."""

from collections.abc import Callable, Mapping
from typing import Any

import keras
import numpy as np

from .errors import CodeError
from .loop import Loop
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
        self._loop = Loop(_KerasModel(lambda: self.model, self._evaluate), self._rounds, self._rows)

    def on_train_batch_end(self, batch: int, logs: object = None) -> None:
        self._loop.step()

    def on_train_end(self, logs: object = None) -> None:
        self._loop.finish()


def load(model: Any, path: str) -> None:
    """Loads what `murmur pull` has written into a Keras model. `path` is model.safetensors or its folder."""
    weights = load_weights(path)
    exchanged = _KerasModel(lambda: model, dict)
    if difference := first_difference(exchanged.shapes, weights):
        raise CodeError(
            f"{path} does not fit the model: {difference}. Build the model and freeze its layers as in training."
        )
    exchanged.set_weights(weights)


class _KerasModel:
    """Exchanges the float weights of layers that are not frozen, which include the statistics of BatchNorm."""

    def __init__(self, model: Callable[[], Any], evaluate: Callable[[], Any]) -> None:
        # With JAX, the variables are out of date during `fit` until a callback asks for the model.
        self._model = model
        self._evaluate = evaluate
        if not model().built or not model().trainable_weights:
            raise CodeError("The model has no trainable weights yet. Begin it with keras.Input, or call model.build.")
        # `_flatten_layers` is private, but nothing public lists nested layers.
        frozen = {id(weight) for layer in model()._flatten_layers() if not layer.trainable for weight in layer.weights}
        frozen -= {id(weight) for weight in model().trainable_weights}
        # Layers are named by a counter of the process, so a position is the only name that is the same everywhere.
        named = {f"{position}.{weight.name}": weight for position, weight in enumerate(model().weights)}
        self._frozen = {name: weight for name, weight in named.items() if id(weight) in frozen}
        self._exchanged = {
            name: weight for name, weight in named.items() if id(weight) not in frozen and "float" in weight.dtype
        }
        self.shapes = shapes_of(self._exchanged)

    def frozen_digest(self) -> str | None:
        self._model()
        return digest_of((name, weight.numpy()) for name, weight in self._frozen.items()) if self._frozen else None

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
