"""Serves a PyTorch model, in evaluation mode and without gradients."""

import math
from collections.abc import Callable
from typing import Any

import numpy as np
import torch

from ..judging import Validation
from ..pulled import SERVED
from ..seeding import end_of_building
from ..serving import Batch, call_with, check_predict, is_serving, serve_requests
from ..tensors import Weights
from .model import TorchModel, check_and_copy, copy_pulled, tensors_of, to_numpy, without_opacus


def serve_if_asked(model: Any, predict: Callable[..., Any] | None) -> dict[str, bool]:
    """In a serving pod, this never returns. Elsewhere it returns the fields for the result of `start`."""
    facts = check_predict(predict)
    if predict is not None and is_serving():
        end_of_building()
        predictor = _Predictor(model, predict)
        serve_requests(predictor, predictor.float_bits)
    return facts


def scoring(model: Any, exchanged: TorchModel, predict: Any, validation: Any) -> Callable[[], Weights] | None:
    """Returns what answers the task `score`, if there are rows. They are on the device of the model only meanwhile."""
    if validation is None:
        return None
    rows = Validation(validation, predict)

    def moved(given: Any) -> Any:
        if not isinstance(given, np.ndarray | torch.Tensor):
            return given
        tensor, first = torch.as_tensor(given), _first_floats(model)
        return tensor.to(first.device, first.dtype if tensor.is_floating_point() else None)

    def scores() -> Weights:
        return rows.result_of(call_with(predict, {name: moved(one) for name, one in rows.inputs.items()}))

    return lambda: exchanged.measuring(scores)


def _first_floats(model: Any) -> Any:
    """Inputs get the device and the type of this tensor."""
    return next(one for one in tensors_of(model).values() if one.is_floating_point())


class _Predictor:
    def __init__(self, model: Any, predict: Callable[..., Any]) -> None:
        self._model = model
        self._predict = predict
        first = _first_floats(model)
        self._device, self._dtype = first.device, first.dtype
        self.float_bits = 1 - round(math.log2(torch.finfo(first.dtype).eps))

    def check(self, weights: Weights, own: list[str], frozen: str | None) -> None:
        if weights.keys().isdisjoint(tensors_of(self._model)):
            self._model = without_opacus(self._model)
        tensors = tensors_of(self._model)
        kept = {name: to_numpy(tensors[name]).copy() for name in own if name in tensors}
        check_and_copy(self._model, {**weights, **kept}, frozen, SERVED)

    def use(self, weights: Weights) -> None:
        copy_pulled(self._model, weights)
        # It may have layers of its own around the model, such as a dropout.
        for module in (self._model, self._predict):
            if isinstance(module, torch.nn.Module):
                module.eval()

    def predict(self, inputs: Batch) -> Any:
        with torch.no_grad():
            return call_with(self._predict, {name: self._tensor_of(one) for name, one in inputs.items()})

    def _tensor_of(self, given: Any) -> Any:
        """Floats get the type of the model. They come as float64 only if that would round a whole number."""
        if not isinstance(given, np.ndarray):
            return given
        return torch.from_numpy(given).to(self._device, self._dtype if given.dtype == np.float32 else None)
