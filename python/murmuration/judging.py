"""Gives the class scores on which this site judges the changes of other owners."""

from collections.abc import Callable, Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .errors import CodeError
from .tensors import Weights

# Each round scores them once for each owner, and once more.
_MAX_ROWS = 256
_LEAST_PROBABILITY = 1e-26
_NO_CLASSES = "The labels of validation must be the numbers of classes, counted from 0."


class Validation:
    """The argument `validation`: inputs for `predict`, and the numbers of their classes."""

    def __init__(self, given: Any, predict: Callable[..., Any] | None) -> None:
        if predict is None:
            raise CodeError("validation needs predict, which gives the class scores of those rows. Pass both.")
        if not isinstance(given, tuple | list) or len(given) != 2:
            raise CodeError("validation must be a pair of inputs and labels, such as (x_val, y_val).")
        try:
            inputs, labels = given[0], _numbers_of(given[1]).reshape(-1)
        except ValueError:
            raise CodeError(_NO_CLASSES) from None
        if len(labels) == 0 or (labels != np.rint(labels)).any() or labels.min() < 0:
            raise CodeError(_NO_CLASSES)
        if any(len(one) != len(labels) for one in (inputs.values() if isinstance(inputs, Mapping) else [inputs])):
            raise CodeError(f"validation has {len(labels)} labels, and another number of inputs. Give one for each.")
        some = slice(None, None, -(-len(labels) // _MAX_ROWS))
        named = inputs if isinstance(inputs, Mapping) else {"": inputs}
        self.inputs = {name: one[some] for name, one in named.items()}
        self._labels = labels[some]

    def result_of(self, outputs: Any) -> Weights:
        """Takes logits or probabilities. One number for a row is that of class 1."""
        scores = _numbers_of(getattr(outputs, "logits", outputs)).reshape(len(self._labels), -1)
        are_shares = bool(((scores >= 0) & (scores <= 1)).all())
        if scores.shape[1] == 1:
            scores = np.hstack([1 - scores if are_shares else 0 * scores, scores])
        if are_shares and np.allclose(scores.sum(1), 1, atol=0.02):
            scores = np.log(np.maximum(scores, _LEAST_PROBABILITY))
        if self._labels.max() >= scores.shape[1]:
            raise CodeError(f"predict gives {scores.shape[1]} scores for a row, but validation has further classes.")
        return {"labels": self._labels, "scores": scores}


def _numbers_of(given: Any) -> NDArray[np.float32]:
    return np.asarray(given.detach().cpu().float() if hasattr(given, "detach") else given, np.float32)
