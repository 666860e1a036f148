"""Remembers what a model has beside its state_dict, so that it can be turned into a fresh one and back."""

import contextlib
from collections.abc import Collection, Iterator
from typing import Any

import numpy as np
import torch

# Larger ones are not copied, so only their replacement is undone.
_MAX_COPIED = 2**20


class FirstAttributes:
    """The numbers, flags and tensors in the attributes of all modules, and the buffers that are not pulled."""

    def __init__(self, model: Any, pulled: Collection[int]) -> None:
        """`pulled` has the ids of the tensors that the file has, or that are known to stay as they are."""
        self._places = [
            (f"{prefix}.{name}".lstrip("."), holder, name, _copy(value))
            for prefix, module in model.named_modules()
            for holder in (vars(module), module._buffers)
            for name, value in holder.items()
            if (value is None or _is_data(value)) and name != "training" and id(value) not in pulled
        ]

    @contextlib.contextmanager
    def restored(self) -> Iterator[list[str]]:
        """Yields the names of those that had changed."""
        changed = [
            (shown, holder, name, first, holder[name])
            for shown, holder, name, first in self._places
            if _is_data(holder.get(name)) and not _is_same(holder[name], first)
        ]
        for _, holder, name, first, now in changed:
            holder[name] = first.to(now.device, copy=True) if torch.is_tensor(first) and torch.is_tensor(now) else first
        try:
            yield [shown for shown, *_ in changed]
        finally:
            for _, holder, name, _, now in changed:
                holder[name] = now


def _is_data(value: Any) -> bool:
    if isinstance(value, torch.Tensor):
        return value.layout == torch.strided and not isinstance(value, torch.nn.Parameter)
    return isinstance(value, int | float | np.ndarray | np.number)


def _copy(value: Any) -> Any:
    if isinstance(value, torch.Tensor):
        return value.detach().clone() if value.numel() <= _MAX_COPIED else value
    return value.copy() if isinstance(value, np.ndarray) and value.size <= _MAX_COPIED else value


def _is_same(now: Any, first: Any) -> bool:
    if now is first:
        return True
    if torch.is_tensor(now) and torch.is_tensor(first):
        return bool(now.shape == first.shape and now.detach().equal(first.to(now)))
    return not torch.is_tensor(now) and not torch.is_tensor(first) and np.array_equal(now, first)
