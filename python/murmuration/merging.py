"""Lets validators, which average only finite float32, merge tensors of any type. See docs/adr/0157-whole-state.md."""

import secrets
from collections.abc import Collection, Mapping
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .errors import CodeError
from .tensors import Weights

MARKS = "murmuration.marks"
"""The tensor with a row for each other one, in the order of their names. src/client/pull/code-marks.ts reads it."""

_CHANGED, _OWN, _INTEGER, _FLAG = range(4)
# So small that it adds nothing to the length of a change. The mean is still above 0 if a single site has set it.
_MARK = np.float32(2**-10)
# Rounding in a secure sum stays below this share of a value.
_ROUNDING = 1e-5
_MAX_EXACT_INTEGER = 2**24
# An integer that all sites have is still rounded to itself.
_DITHER = 0.49
_MAX_DITHERED = 2**16


def shape_as_floats(shape: Collection[int], is_complex: bool) -> tuple[int, ...]:
    return (*shape, 2) if is_complex else tuple(shape)


def to_floats(tensor: NDArray[Any]) -> NDArray[Any]:
    """Complex numbers get a last axis with their two parts."""
    parts = np.stack([tensor.real, tensor.imag], -1) if tensor.dtype.kind == "c" else tensor
    return np.asarray(parts, np.float32)


def from_floats(mean: NDArray[Any], kind: str) -> NDArray[Any]:
    """Rounds integers, and sets a flag that any site has set. `kind` is that of NumPy. Other types pass as they are."""
    if mean.dtype.kind != "f" or kind == "f":
        return mean
    if kind == "c":
        return np.asarray(mean[..., 0] + 1j * mean[..., 1])
    return np.asarray(mean > _ROUNDING if kind == "b" else np.rint(mean).astype(np.int64))


def as_pulled(weights: Weights) -> Weights:
    """Returns the tensors that `murmur pull` writes. It lacks the constants for which each site has its own value."""
    if MARKS not in weights:
        return dict(weights)
    rows = dict(zip(_in_order(weights), weights[MARKS] > 0, strict=True))
    kinds = {name: "i" if row[_INTEGER] else "b" if row[_FLAG] else "f" for name, row in rows.items()}
    common = [name for name in weights if name in rows and (rows[name][_CHANGED] or not rows[name][_OWN])]
    return {name: to_floats(from_floats(weights[name], kinds[name])) for name in common}


class Merging:
    """Observes tensors that no optimizer trains. Each site keeps its own value of one, until any site has changed it.

    So class weights stay those of their site, and the statistics of BatchNorm are averaged from the first round on.
    """

    def __init__(self, shapes: Mapping[str, tuple[int, ...]], observed: Weights, fix: str, is_summed: bool) -> None:
        """`shapes` has all tensors as floats, and `observed` the first values of some. `fix` ends an error.

        `is_summed` asks for the dither of `learning.secureSum`.
        """
        self._first = {name: tensor.copy() for name, tensor in observed.items()}
        self._rows = {name: at for at, name in enumerate(_in_order(shapes))}
        self._marks = np.zeros((len(shapes), 4), bool)
        for name, tensor in observed.items():
            self._marks[self._rows[name], [_INTEGER, _FLAG]] = tensor.dtype.kind in "iu", tensor.dtype.kind == "b"
        self._common = {name: np.where(np.isfinite(one), one, 0) for name, one in _all_to_floats(observed).items()}
        self._fix = fix
        self._is_summed = is_summed
        self._taken_marks: NDArray[Any] | None = None
        self.shapes = {**shapes, MARKS: self._marks.shape} if observed else dict(shapes)

    def take(self, weights: Weights) -> Weights:
        """Returns the values that the model is to get."""
        if MARKS not in weights:
            return weights
        self._marks, self._taken_marks = weights[MARKS] > 0, weights[MARKS].copy()
        constants = {name: one for name, one in self._first.items() if not self._marks[self._rows[name], _CHANGED]}
        self._common = {name: weights[name].copy() for name in constants}
        return {name: constants.get(name, one) for name, one in weights.items() if name != MARKS}

    def give(self, tensors: Weights) -> Weights:
        """Returns what is sent for the present tensors of the model."""
        sent = _all_to_floats(tensors)
        marks = self._marks.copy()
        for name, first in self._first.items():
            row, tensor = marks[self._rows[name]], tensors[name]
            row[_CHANGED] |= not np.array_equal(tensor, first, equal_nan=True)
            if not row[_CHANGED]:
                row[_OWN] |= not (_fits_floats(first) and _is_near(sent[name], self._common[name]))
                sent[name] = self._common[name]
            elif not _fits_floats(tensor):
                kind = "infinite or NaN" if tensor.dtype.kind in "fc" else f"beyond {_MAX_EXACT_INTEGER:,}"
                raise CodeError(f"The tensor {name} changes, and has a number that is {kind}. {self._fix}")
            elif tensor.dtype.kind in "iub" and self._is_summed:
                sent[name] = _dithered(sent[name], tensor.dtype.kind)
        shown = marks * _MARK
        if self._is_summed and self._taken_marks is not None:
            # The mean of a mark that only this site sets would be its share of the rows.
            shown = np.where(self._marks, self._taken_marks, _dithered(marks.astype(np.float32), "b") * _MARK)
        return {**sent, MARKS: shown} if self._first else sent

    def own(self) -> Weights:
        """Returns this site's values of the constants that the pulled file lacks."""
        rows = ((name, self._marks[self._rows[name]]) for name in self._first)
        return {name: self._first[name] for name, row in rows if row[_OWN] and not row[_CHANGED]}


def _dithered(whole: NDArray[Any], kind: str) -> NDArray[Any]:
    """A secure sum of whole numbers times rows could be split into its parts. Validators do the same for floats."""
    noise = np.random.default_rng(secrets.randbits(128)).uniform(-_DITHER, _DITHER, whole.shape)
    has_room = whole != 0 if kind == "b" else np.abs(whole) < _MAX_DITHERED
    return np.asarray(whole + noise * has_room, np.float32)


def _all_to_floats(tensors: Weights) -> Weights:
    return {name: to_floats(tensor) for name, tensor in tensors.items()}


def _in_order(names: Collection[str]) -> list[str]:
    """As validators sort them."""
    return sorted((name for name in names if name != MARKS), key=lambda name: name.encode("utf-16-be", "replace"))


def _fits_floats(tensor: NDArray[Any]) -> bool:
    if tensor.dtype.kind in "iu":
        return bool((np.abs(tensor.astype(np.float64)) <= _MAX_EXACT_INTEGER).all())
    return bool(np.isfinite(tensor).all())


def _is_near(own: NDArray[Any], common: NDArray[Any]) -> bool:
    return bool((np.abs(own - common) <= _ROUNDING * np.abs(own).max(initial=0)).all())
