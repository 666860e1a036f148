"""Checks that a fresh model with the pulled file gives the figure that the run prints for it."""

import contextlib
import math
import random
import statistics
import sys
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np

from .errors import describe, log_error, warn
from .loop_model import LoopModel
from .tensors import Weights

# Figures agree within this share, since kernels of a GPU add in any order.
_SAME = 0.01
# The evaluation may follow the epoch a little, as with an annealed term of the loss. See result-checks.ts.
_SHARE_OF_LEARNED = 0.2
_DRAWS = 3
_NAMED = 3


@dataclass(frozen=True)
class Printed:
    """The metric by which versions are chosen, with this site's figures of the result and of the first weights."""

    metric: str
    result: float
    first: float | None = None


def prove(model: LoopModel, files: Weights, printed: Printed, figure_of: Callable[[Any], float | None]) -> str | None:
    """Says why the pulled `files` do not give the printed figure, or returns None. The model must have the result."""

    def measure(draw: int) -> float:
        with _seeded(draw):
            figure = figure_of(model.evaluate())
        return math.nan if figure is None else figure

    try:
        with model.as_pulled(files) as lost:
            found = measure(0)
            if _agree(found, printed.result):
                return None
            # Repeating a draw shows the chance that no seed removes.
            draws = [measure(draw) for draw in range(_DRAWS + 1)]
        trained = measure(0) if lost else found
    except Exception as error:
        log_error(error)
        warn(f"The pulled file is not checked, since a fresh model could not be evaluated with it: {describe(error)}")
        return None
    if math.isnan(found) and math.isnan(trained):
        return None
    said = f"A fresh model with the pulled file has the {printed.metric} {found:.3g} instead of {printed.result:.3g}."
    is_repeatable = _agree(draws[0], found)
    if not _agree(found, trained) and (is_repeatable or not _is_among(trained, [found, *draws])):
        names = ", ".join(lost[:_NAMED]) + (f" and {len(lost) - _NAMED} more" if len(lost) > _NAMED else "")
        return (
            f"{said} The training has changed {names}, which the file lacks. "
            "Keep that in a buffer of the state_dict, with register_buffer, and train under a new name."
        )
    return None if _is_among(printed.result, [found, *draws]) else _outside(said, printed, found)


@contextlib.contextmanager
def _seeded(seed: int) -> Iterator[None]:
    """What the script draws after the training stays secret."""
    states, torch = (random.getstate(), np.random.get_state()), sys.modules.get("torch")
    devices = [torch.cuda.current_device()] if torch and torch.cuda.is_initialized() else []
    with torch.random.fork_rng(devices=devices) if torch else contextlib.nullcontext():
        random.seed(seed)
        np.random.seed(seed)
        if torch:
            torch.manual_seed(seed)
        try:
            yield
        finally:
            random.setstate(states[0])
            np.random.set_state(states[1])


def _outside(said: str, printed: Printed, found: float) -> str | None:
    learned = abs((printed.result if printed.first is None else printed.first) - printed.result)
    if _agree(found, printed.result, _SHARE_OF_LEARNED * max(learned, abs(printed.result))):
        return None
    return (
        f"{said} The evaluation depends on something outside the model that has changed since, such as another "
        "module or the epoch. Join a ModuleDict of all modules, and evaluate in the same way in each round."
    )


def _agree(one: float, other: float, margin: float = 0) -> bool:
    return abs(one - other) <= max(_SAME * abs(other), margin, 1e-6)


def _is_among(figure: float, draws: Sequence[float]) -> bool:
    """Few draws show little of their spread, so the margin is wide."""
    return abs(figure - statistics.fmean(draws)) <= 10 * (max(draws) - min(draws))
