"""What the loop sees of a model that is trained with privacy."""

from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Any

from ..loop_model import LoopModel
from ..tensors import Weights
from .checks import Unchanged


class PrivateModel:
    """See LoopModel. It gives away only weights that private steps and merges have made, and only public figures."""

    def __init__(self, model: LoopModel, confirmation: Mapping[str, Any], unchanged: Unchanged) -> None:
        self._model = model
        self._confirmation = confirmation
        self._unchanged = unchanged
        self.shapes = model.shapes

    def facts(self) -> Mapping[str, Any]:
        return {**self._model.facts(), "privacy": self._confirmation}

    def weights(self) -> Weights:
        self._unchanged.check()
        return self._model.weights()

    def local_weights(self) -> Weights:
        return self._model.local_weights()

    def own_constants(self) -> Weights:
        return self._model.own_constants()

    def as_pulled(self, pulled: Weights) -> AbstractContextManager[Sequence[str]]:
        return self._model.as_pulled(pulled)

    def set_weights(self, weights: Weights) -> None:
        self._model.set_weights(weights)
        self._unchanged.note()

    def evaluate(self) -> Any:
        return self._model.evaluate() if self._confirmation["publicEvaluation"] else None
