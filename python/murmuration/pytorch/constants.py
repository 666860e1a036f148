"""Finds out whether tensors that are not exchanged stay as they are. It keeps no copy, and runs on their device."""

from collections.abc import Mapping
from typing import Any

import torch

from .tensor_kinds import inner_tensors

_BLOCKS = 4096


class ConstantWatch:
    def __init__(self, tensors: Mapping[str, Any]) -> None:
        self._sums = {name: _sums_of(tensor) for name, tensor in tensors.items()}

    def changed(self, tensors: Mapping[str, Any]) -> list[str]:
        """Returns those that have changed since the last call, or that have become trainable."""
        before, self._sums = self._sums, {name: _sums_of(tensors[name]) for name in self._sums}
        return [
            name
            for name, sums in self._sums.items()
            if tensors[name].requires_grad or len(sums) != len(before[name]) or any(map(_differ, sums, before[name]))
        ]


def _sums_of(tensor: Any) -> list[tuple[Any, float]]:
    """Returns the sums of blocks of numbers, and how far rounding may move them."""
    parts = (one.detach() for _, one in inner_tensors("", tensor))
    return [_block_sums(one) for one in parts if one.layout == torch.strided and not one.is_meta and one.numel() > 0]


def _block_sums(tensor: Any) -> tuple[Any, float]:
    real = torch.view_as_real(tensor) if tensor.is_complex() else tensor
    # PyTorch cannot add floats of eight bits.
    numbers = (real.view(torch.uint8) if real.element_size() == 1 else real).reshape(-1)
    size = max(1, len(numbers) // _BLOCKS)
    end = len(numbers) // size * size
    wide = torch.float32 if numbers.is_floating_point() else torch.int64
    sums = torch.cat([numbers[:end].view(-1, size).sum(1, dtype=wide), numbers[end:].to(wide)]).cpu()
    if not numbers.is_floating_point():
        return sums, 0
    # Some layers add an adapter to their base for an evaluation, and take it out again.
    largest = float(sums.nan_to_num(posinf=0, neginf=0).abs().max())
    return sums, 8 * max(torch.finfo(numbers.dtype).eps, torch.finfo(wide).eps) * largest


def _differ(now: tuple[Any, float], before: tuple[Any, float]) -> bool:
    margin = max(now[1], before[1])
    return bool(now[0].shape != before[0].shape or not now[0].double().allclose(before[0].double(), 0, margin, True))
