"""Answers requests in a serving pod, which runs the script up to where it would join the training. See ADR 158."""

import os
import signal
import sys
from collections.abc import Callable
from typing import Any, NoReturn, Protocol

from ..errors import CodeError, describe, log, log_error
from ..merging import MARKS, as_pulled
from ..tensors import Weights, decode
from .batches import Batch, decode_inputs, encode_outputs
from .channel import Channel, Task, is_serving
from .number_types import NumberTypes

__all__ = ["Batch", "Predictor", "call_with", "check_predict", "is_serving", "serve_requests"]


class Predictor(Protocol):
    """The model of a framework, with the function `predict` of the script."""

    def check(self, weights: Weights, own: list[str], frozen: str | None) -> None:
        """Raises CodeError unless the model has been built as in training. It keeps its values of the `own` tensors."""

    def use(self, weights: Weights) -> None:
        """Makes these the weights of the next batches."""

    def predict(self, inputs: Batch) -> Any: ...


def check_predict(predict: object) -> dict[str, bool]:
    """Returns the fact by which the validator learns that this code can be served."""
    if predict is not None and not callable(predict):
        raise CodeError(f"predict must be a model or a function of a batch, and is {type(predict).__name__}.")
    if predict is None and is_serving():
        raise CodeError("The script has given predict in training, but not in its serving pod. Always give it.")
    return {} if predict is None else {"predicts": True}


def call_with(predict: Callable[..., Any], inputs: Batch) -> Any:
    """A single input is passed whatever its name is, and several by their names."""
    return predict(*inputs.values()) if len(inputs) == 1 else predict(**inputs)


def serve_requests(predictor: Predictor, float_bits: int | None = None) -> NoReturn:
    """Answers the validator until the pod is deleted.

    `float_bits` is the precision to which the predictor rounds floats other than float64, if it does that.
    """
    # As the first process of a container it has no default for this signal, and Lightning has its own handler.
    signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
    log("The script serves requests from here on.")
    channel, server = Channel(), _Server(predictor, float_bits)
    result: dict[str, Any] = {}
    body: list[memoryview] = []
    while True:
        task = channel.exchange(result, body)
        try:
            result, body = server.load(task) if task.fields["do"] == "load" else server.predict(task)
        except Exception as error:
            log_error(error)
            result, body = {"error": describe(error)}, []
        result["id"] = task.fields["id"]
        sys.stdout.flush()


class _Server:
    def __init__(self, predictor: Predictor, float_bits: int | None) -> None:
        self._predictor = predictor
        self._versions: dict[str, Weights] = {}
        self._present: str | None = None
        self._types = NumberTypes(predictor.predict, float_bits)

    def load(self, task: Task) -> tuple[dict[str, Any], list[memoryview]]:
        fields, stored = task.fields, decode(task.body)
        weights = as_pulled(stored)
        own = sorted(stored.keys() - weights.keys() - {MARKS})
        if own and not fields["hasRows"]:
            raise CodeError(
                f"Each site has its own value of {own[0]}, which a server cannot know. "
                "Let serving.validatorSelector choose validators that train the Model."
            )
        self._present = None
        self._predictor.check(weights, own, fields.get("frozen"))
        self._versions = {name: one for name, one in self._versions.items() if name in fields["keep"]}
        self._versions[fields["version"]] = weights
        return {}, []

    def predict(self, task: Task) -> tuple[dict[str, Any], list[memoryview]]:
        version = task.fields["version"]
        if version != self._present:
            self._present = None
            self._predictor.use(self._versions[version])
            self._present = version
        inputs = decode_inputs(task.fields["inputs"], task.body)
        heads, body = encode_outputs(self._types.predict(inputs, task.fields["typed"]))
        return {"outputs": heads}, body
