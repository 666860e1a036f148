"""Finds the tensors of a model that are neither plain trainable nor plain frozen ones."""

from collections.abc import Iterable, Iterator, Mapping
from fnmatch import fnmatchcase
from typing import Any

import torch

from ..errors import CodeError

_PACKING_TYPES = (torch.int8, torch.uint8, torch.int16, torch.int32)


def names_in(option: str, given: Any, model: Any, tensors: Mapping[str, Any]) -> list[str]:
    """Returns the names of the tensors that modules, classes of modules, parameters or patterns stand for."""
    entries: Iterable[Any] = given if isinstance(given, list | tuple | set) else [given]
    names: set[str] = set()
    for entry in entries:
        found = _names_of(model, tensors, entry)
        if not found:
            shown = repr(entry) if isinstance(entry, str) else getattr(entry, "__name__", type(entry).__name__)
            raise CodeError(
                f"{option} has {shown}, which stands for no tensor that could be exchanged. Give modules of the model, "
                f"their classes, or patterns for names such as {next(reversed(list(tensors)), 'head.*')!r}."
            )
        names.update(found)
    return sorted(names)


def _names_of(model: Any, tensors: Mapping[str, Any], entry: Any) -> list[str]:
    if isinstance(entry, str):
        return [name for name in tensors if fnmatchcase(name, entry) or name.startswith(f"{entry}.")]
    modules: list[Any] = [
        one for one in model.modules() if one is entry or (isinstance(entry, type) and isinstance(one, entry))
    ]
    ids = {id(entry), *(id(tensor) for one in modules for tensor in (*one.parameters(), *one.buffers()))}
    return [name for name, tensor in tensors.items() if id(tensor) in ids]


def packed_ids(model: Any) -> set[int]:
    """Returns the buffers of quantized layers, as of GPTQ and AWQ: a matrix of integers, and its scales beside it."""
    ids: set[int] = set()
    for module in model.modules():
        buffers = list(module.buffers(recurse=False))
        has_matrix = any(one.dtype in _PACKING_TYPES and one.dim() == 2 for one in buffers)
        if has_matrix and any(one.is_floating_point() and one.numel() > 1 for one in buffers):
            ids.update(map(id, buffers))
    return ids


def counter_ids(model: Any) -> set[int]:
    """Returns the counters of BatchNorm. No prediction reads them, and their growth would dwarf that of the weights."""
    return {id(module._buffers.get("num_batches_tracked")) for module in model.modules()}


def inner_tensors(name: str, tensor: Any) -> Iterator[tuple[str, Any]]:
    """Yields the plain tensors of which a subclass is made, as those of torchao are. A plain one yields itself."""
    if not hasattr(tensor, "__tensor_flatten__"):
        yield name, tensor
        return
    for part in tensor.__tensor_flatten__()[0]:
        yield from inner_tensors(f"{name}.{part}", getattr(tensor, part))
