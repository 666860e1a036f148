"""Finds the loss and the accuracy among the metrics of an evaluation."""

import json
import math
import re
from collections.abc import Collection, Mapping
from typing import Any

from .errors import CodeError

# A result has at most 8 KiB, of which the other fields need less than one.
_MAX_METRICS_BYTES = 7 * 1024
_MAX_OF_TRAINING = 8
_ACCURACY = re.compile(r"((eval|val|valid|validation|test)[_/ -])?(acc|accuracy|rewards/accuracies)", re.IGNORECASE)


def loss_name(names: Collection[str], wanted: str | None) -> str | None:
    """Picks the metric that is the loss: `wanted`, else `loss`, else the only name that contains "loss".

    It returns None if no name contains that word.
    """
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
    return None


def finite_or_none(number: Any) -> float | None:
    """Converts a number for JSON, which has neither NaN nor infinity."""
    value = float(number.reshape(()) if getattr(number, "shape", ()) else number)
    return value if math.isfinite(value) else None


def evaluation_result(reported: Any, wanted_loss: str | None, ranked: str | None = None) -> dict[str, Any]:
    """Makes the result of an `evaluate` task from a mapping of metrics, from a loss alone, or from None.

    The metric `ranked`, by which the best version is chosen, keeps its name.
    """
    if isinstance(reported, Mapping):
        for name in {wanted_loss or "loss", ranked} & reported.keys():
            if reported[name] is not None and not _is_number(reported[name]):
                raise CodeError(f"The metric {name} is not one number, so it cannot choose a version. Report its mean.")
        numbers = {str(name): finite_or_none(value) for name, value in reported.items() if _is_number(value)}
    elif _is_number(reported):
        numbers = {"loss": finite_or_none(reported)}
    elif reported is None:
        numbers = {}
    else:
        found = type(reported).__name__
        raise CodeError(f"evaluate returned {found}. Return a dict of numbers, such as {{'loss': 0.3}}.")
    kept = {ranked: numbers[ranked]} if ranked in numbers and ranked != "loss" else {}
    # Several losses need no choice if one of them, or another metric, chooses the version.
    is_ambiguous = wanted_loss is None and "loss" not in numbers and sum("loss" in one.lower() for one in numbers) > 1
    if kept and is_ambiguous:
        name = ranked if "loss" in str(ranked).lower() else None
    else:
        name = loss_name(numbers, wanted_loss) if numbers else None
    result: dict[str, Any] = {} if name is None else {"loss": numbers.pop(name)}
    accuracies = [name for name in numbers if _ACCURACY.fullmatch(name)]
    if len(accuracies) == 1:
        numbers["accuracy"] = numbers.pop(accuracies[0])
    metrics = {**kept, **numbers}
    if len(json.dumps(metrics)) > _MAX_METRICS_BYTES:
        raise CodeError(f"The {len(metrics)} metrics of the evaluation exceed 7 KiB as JSON. Report fewer.")
    return {**result, "metrics": metrics} if metrics else result


def figure_in(result: Mapping[str, Any], ranked: str | None) -> float | None:
    """Returns the number by which versions are compared, from the result of an `evaluate` task."""
    figure: float | None = result.get("metrics", {}).get(ranked, result.get("loss"))
    return figure


def few_of(metrics: Mapping[str, Any] | None) -> dict[str, float | None] | None:
    """Returns as many metrics of a training as fit beside the other fields of its result, or None if there are none."""
    numbers = [(str(name), finite_or_none(value)) for name, value in (metrics or {}).items() if _is_number(value)]
    return dict([(name, value) for name, value in numbers if len(json.dumps(name)) <= 66][:_MAX_OF_TRAINING]) or None


def evaluation_text(reported: Any) -> str:
    """Describes what an evaluation has returned, such as `loss 0.3   accuracy 0.9`."""
    try:
        result = evaluation_result(reported, None)
    except CodeError:
        if not isinstance(reported, Mapping):
            raise
        # Without a Model, nothing says which of several losses counts.
        result = {"metrics": {name: finite_or_none(value) for name, value in reported.items() if _is_number(value)}}
    numbers = {**{name: result[name] for name in result.keys() & {"loss"}}, **result.get("metrics", {})}
    texts = [f"{name} {'not finite' if value is None else f'{value:.4g}'}" for name, value in numbers.items()]
    return "   ".join(texts) or "no metrics"


def _is_number(value: Any) -> bool:
    """Accepts any tensor with one value, but neither texts nor arrays such as a confusion matrix."""
    return hasattr(value, "__float__") and not isinstance(value, str) and math.prod(getattr(value, "shape", ())) == 1
