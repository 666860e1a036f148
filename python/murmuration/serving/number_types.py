"""Chooses the types in which the function gets its numbers. JSON cannot tell 1 from 1.0, nor an id from an amount."""

import itertools
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import Any

import numpy as np

from .batches import Batch

_FLOAT32_BITS = 24
_SEARCH_SECONDS = 5
_MAX_TRIES = 256
Choice = Mapping[str, type]
"""The inputs that do not get their first type, and what they get."""


class NumberTypes:
    """Changes the types of as few inputs as it can. It rounds one only if the function fails on its exact numbers."""

    def __init__(self, predict: Callable[[Batch], Any], float_bits: int | None) -> None:
        self._predict = predict
        self._float_bits = float_bits
        self._last: Choice = {}
        """What the function has needed before. It spares the search."""

    def predict(self, inputs: Batch, is_typed: bool) -> Any:
        types = {name: found for name, one in inputs.items() if (found := self._types_of(one, is_typed))}
        others = {name: found[1:] for name, found in types.items() if len(found) > 1}

        def attempt(choice: Choice) -> Any:
            # The code may change its inputs before it fails.
            given = {name: one.copy() if others and name not in types else one for name, one in inputs.items()}
            for name, found in types.items():
                given[name] = inputs[name].astype(choice.get(name, found[0]), copy=bool(others))
            return self._predict(given)

        known: Choice = {name: one for name, one in self._last.items() if one in others.get(name, ())}
        try:
            outputs = attempt(known)
        except Exception:
            for choice in _choices(others):
                if choice == known:
                    continue
                with suppress(Exception):
                    outputs = attempt(choice)
                    self._last = known = choice
                    break
            else:
                raise
        # A remembered choice, or one for all inputs, may round an id that the function would take as it is.
        for rounded in [name for name, kind in known.items() if kind is np.float32]:
            exact = {name: kind for name, kind in known.items() if name != rounded}
            with suppress(Exception):
                outputs = attempt(exact)
                self._last = known = exact
        return outputs

    def _types_of(self, one: Any, is_typed: bool) -> list[type]:
        """The best one comes first. It is empty for an input that is passed as it is."""
        if not isinstance(one, np.ndarray) or one.dtype.kind != "f" or (is_typed and self._float_bits is None):
            return []
        bits = self._float_bits or _FLOAT32_BITS
        usual: type = np.float64 if bits > _FLOAT32_BITS else np.float32
        if is_typed and np.finfo(one.dtype).nmant < bits:
            return [usual]
        whole, size = one == np.rint(one), np.abs(one)
        exact: list[type] = [np.float64] if (whole & (size > 2.0**bits)).any() else []
        integer: list[type] = [np.int64] if not is_typed and (whole & (size < 2.0**63)).all() else []
        return [*exact, usual, *integer]


def _choices(others: Mapping[str, Sequence[type]]) -> Iterator[Choice]:
    """Those with fewer changes come first. With too many inputs, it goes on to those that change all of them."""
    end = time.monotonic() + _SEARCH_SECONDS
    every = (
        dict(zip(names, types, strict=True))
        for count in range(len(others) + 1)
        for names in itertools.combinations(others, count)
        for types in itertools.product(*(others[name] for name in names))
    )
    for tries, choice in enumerate(every):
        if tries == _MAX_TRIES or time.monotonic() > end:
            for kind in (np.float32, np.int64):
                yield {name: kind for name, types in others.items() if kind in types}
            return
        yield choice
