"""Checks that an evaluation measures the weights that it is given.

One that measures a copy, such as a moving average, or that returns 0 in rounds that it skips, would choose a wrong
version as the best. It is found by evaluating the first weights too, at the same moment.
"""

from collections.abc import Callable, Generator
from typing import Any

from .tensors import Weights

Result = dict[str, Any]


class Dependence:
    def __init__(self, figure_of: Callable[[Result], object]) -> None:
        """`figure_of` picks the number by which versions are compared."""
        self._figure_of = figure_of
        self._is_shown = False

    def evaluation(self, weights: Weights, first: Callable[[], Weights]) -> Generator[Weights, Result, Result]:
        """Yields weights to evaluate, and returns the result. The given ones come last, in case the code saves them."""
        if self._is_shown:
            result = yield _copy(weights)
            if self._figure_of(result) != 0:
                return result
        others = first()
        if all((others[name] == tensor).all() for name, tensor in weights.items()):
            return (yield weights)
        of_first = yield others
        result = yield weights
        figure = self._figure_of(result)
        if figure is not None and figure == self._figure_of(of_first):
            return {**result, "blind": True}
        self._is_shown = True
        return result


def _copy(weights: Weights) -> Weights:
    """The code may change what it gets."""
    return {name: tensor.copy() for name, tensor in weights.items()}
