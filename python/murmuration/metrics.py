"""Finds the loss and the accuracy among the metrics of an evaluation."""

import json
import math
import re
from collections.abc import Collection, Mapping
from typing import Any

from .errors import CodeError

# A result has at most 8 KiB, of which the other fields need less than one.
_MAX_METRICS_BYTES = 7 * 1024
_ACCURACY = re.compile(r"((eval|val|valid|validation|test)[_/ -])?(acc|accuracy|rewards/accuracies)", re.IGNORECASE)


def loss_name(names: Collection[str], wanted: str | None) -> str:
    """Picks the metric that is the loss: `wanted`, else `loss`, else the only name that contains "loss"."""
    listed = ", ".join(names) or "no number"
    if wanted is not None:
        if wanted not in names:
            raise CodeError(f"code.loss is {wanted}: set it to a metric of the evaluation, which reports {listed}.")
        return wanted
    if "loss" in names:
        return "loss"
    candidates = [name for name in names if "loss" in name.lower()]
    if len(candidates) == 1:
        return candidates[0]
    if candidates:
        raise CodeError(f"The evaluation reports several losses: set code.loss to one of {', '.join(candidates)}.")
    raise CodeError(f"The evaluation has no loss: report one, or name it in code.loss. It reports {listed}.")


def finite_or_none(number: Any) -> float | None:
    """Converts a number for JSON, which has neither NaN nor infinity."""
    value = float(number)
    return value if math.isfinite(value) else None


def evaluation_result(reported: Any, wanted_loss: str | None) -> dict[str, Any]:
    """Makes the result of an `evaluate` task from a mapping of metrics, or from a loss alone."""
    if isinstance(reported, Mapping):
        numbers = {str(name): finite_or_none(value) for name, value in reported.items() if _is_number(value)}
    elif _is_number(reported):
        numbers = {"loss": finite_or_none(reported)}
    else:
        found = type(reported).__name__
        raise CodeError(f"evaluate returned {found}. Return a dict of numbers, such as {{'loss': 0.3}}.")
    loss = numbers.pop(loss_name(numbers, wanted_loss))
    accuracies = [name for name in numbers if _ACCURACY.fullmatch(name)]
    if len(accuracies) == 1:
        numbers["accuracy"] = numbers.pop(accuracies[0])
    if len(json.dumps(numbers)) > _MAX_METRICS_BYTES:
        raise CodeError(f"The {len(numbers)} metrics of the evaluation exceed 7 KiB as JSON. Report fewer.")
    return {"loss": loss, "metrics": numbers} if numbers else {"loss": loss}


def evaluation_text(reported: Any) -> str:
    """Describes what an evaluation has returned, such as `loss 0.3   accuracy 0.9`."""
    result = evaluation_result(reported, None)
    numbers = {"loss": result["loss"], **result.get("metrics", {})}
    return "   ".join(f"{name} {'not finite' if value is None else f'{value:.4g}'}" for name, value in numbers.items())


def _is_number(value: Any) -> bool:
    """Accepts the scalars of any framework, but neither texts nor arrays such as a confusion matrix."""
    return hasattr(value, "__float__") and not isinstance(value, str) and len(getattr(value, "shape", ())) == 0
