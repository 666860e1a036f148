"""A few numbers of a few parameters. They show whether weights have changed, and are cheap enough for every step."""

from collections.abc import Sequence
from typing import Any

import torch

_PARAMETERS = 6
_NUMBERS = 64


def spread(parameters: Sequence[Any]) -> list[Any]:
    """Chooses parameters from the first to the last."""
    filled = [one for one in parameters if one.numel() > 0]
    places = {round(at * (len(filled) - 1) / (_PARAMETERS - 1)) for at in range(_PARAMETERS)}
    return [filled[at] for at in sorted(places)] if filled else []


def sample_of(tensors: Sequence[Any]) -> Any:
    """Returns a copy on their device, so that a GPU does not have to wait for it."""
    with torch.no_grad(), torch._C._DisableFuncTorch():
        parts = [_numbers_of(one).to(tensors[0].device, torch.float32) for one in tensors]
        return torch.cat(parts).nan_to_num() if parts else torch.zeros(0)


def _numbers_of(tensor: Any) -> Any:
    # Flattening would copy a tensor whose channels come last.
    ordered = tensor if tensor.is_contiguous() else tensor.permute(sorted(range(tensor.dim()), key=tensor.stride)[::-1])
    return ordered.reshape(-1)[:: (tensor.numel() // _NUMBERS) | 1].real


def differ(a: Any, b: Any) -> Any:
    """Returns a tensor with True or False. The model may have moved to another device between the two."""
    return (a != b.to(a.device)).any()
