"""Turns the state of the code into bytes and back, without pickle. So reading a state never runs anything.

A state is made of dicts, lists, tuples, numbers, texts, bytes, and the arrays of NumPy and PyTorch. Its bytes are the
length of a JSON header, that header, and the numbers of the arrays.
"""

import json
import sys
from collections import Counter
from collections.abc import Mapping
from typing import Any

import numpy as np

from .errors import CodeError

_LENGTH_BYTES = 8
_ALIGNMENT = 16


def encode_state(state: Any) -> list[memoryview]:
    """Returns pieces that may share their memory with the arrays. Raises CodeError for a value of another kind."""
    pieces: list[memoryview] = []
    size = 0

    def place(data: Any) -> list[int]:
        nonlocal size
        piece = memoryview(data)
        begin, padding = size, -len(piece) % _ALIGNMENT
        pieces.extend([piece, memoryview(bytes(padding))])
        size += len(piece) + padding
        return [begin, len(piece)]

    def describe(value: Any) -> Any:
        torch = sys.modules.get("torch")
        if isinstance(value, np.ndarray | np.generic) and not value.dtype.hasobject:
            data = np.ascontiguousarray(value).reshape(-1).view(np.uint8)
            return ["array" if isinstance(value, np.ndarray) else "scalar", value.dtype.str, value.shape, place(data)]
        if value is None or isinstance(value, bool | int | float | str):
            return value
        if isinstance(value, bytes):
            return ["bytes", place(value)]
        if torch is not None and isinstance(value, torch.Tensor):
            dense = value.detach().to_dense().cpu().contiguous()
            data = dense.reshape(-1).view(torch.uint8).numpy() if dense.numel() else np.zeros(0, np.uint8)
            return ["tensor", str(dense.dtype).removeprefix("torch."), list(dense.shape), place(data)]
        if isinstance(value, Mapping):
            items = [[describe(key), describe(one)] for key, one in value.items()]
            return ["counter" if isinstance(value, Counter) else "dict", items]
        if isinstance(value, list | tuple):
            return ["list" if isinstance(value, list) else "tuple", [describe(one) for one in value]]
        raise CodeError(f"it has a value of the type {type(value).__name__}")

    header = json.dumps(describe(state)).encode()
    header += b" " * (-(len(header) + _LENGTH_BYTES) % _ALIGNMENT)
    return [memoryview(len(header).to_bytes(_LENGTH_BYTES, "little") + header), *filter(len, pieces)]


def decode_state(data: bytearray) -> Any:
    """The arrays share their memory with `data`. Raises ValueError if it is damaged."""
    start = _LENGTH_BYTES + int.from_bytes(data[:_LENGTH_BYTES], "little")

    def read(begin: int, length: int) -> Any:
        return np.frombuffer(data, np.uint8, length, start + begin)

    def build(node: Any) -> Any:
        if not isinstance(node, list):
            return node
        kind, *rest = node
        if kind in ("dict", "counter"):
            items = {build(key): build(value) for key, value in rest[0]}
            return Counter(items) if kind == "counter" else items
        if kind in ("list", "tuple"):
            return (list if kind == "list" else tuple)(map(build, rest[0]))
        if kind == "bytes":
            return read(*rest[0]).tobytes()
        dtype, shape, where = rest
        if kind == "tensor":
            return _tensor_of(read(*where), dtype, shape)
        array = read(*where).view(dtype).reshape(shape)
        return array[()] if kind == "scalar" else array

    try:
        return build(json.loads(data[_LENGTH_BYTES:start]))
    except (AttributeError, IndexError, OverflowError, RuntimeError, SyntaxError, TypeError) as error:
        raise ValueError("it does not describe a state") from error


def _tensor_of(data: Any, dtype: str, shape: list[int]) -> Any:
    import torch

    kind = getattr(torch, dtype)
    return torch.from_numpy(data).view(kind).reshape(shape) if len(data) else torch.empty(shape, dtype=kind)


def can_encode(value: Any) -> bool:
    try:
        encode_state(value)
    except TypeError:
        return False
    return True
