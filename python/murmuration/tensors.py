"""Reads and writes safetensors without copying the numbers, and with NumPy alone."""

import hashlib
import json
import math
import os
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path
from typing import Any

import numpy as np
from numpy.typing import NDArray

from .errors import CodeError

Weights = dict[str, NDArray[Any]]
"""Tensors by name."""

_FLOAT32 = np.dtype("<f4")
_LENGTH_BYTES = 8
# Validators take only the first, and BF16. The others are for the tensors that stay at a site.
_TYPES: dict[str, np.dtype[Any]] = {
    "F32": _FLOAT32,
    "I64": np.dtype("<i8"),
    "BOOL": np.dtype(bool),
    "C64": np.dtype("<c8"),
}
_TYPE_OF_KIND = {"i": "I64", "u": "I64", "b": "BOOL", "c": "C64"}


def as_float32(weights: Mapping[str, Any]) -> Weights:
    """Converts tensors to contiguous float32. Those that already are so are not copied."""
    if not isinstance(weights, Mapping) or not weights:
        found = "an empty dict" if isinstance(weights, Mapping) else type(weights).__name__
        raise CodeError(f"Weights must be a dict from names to arrays, but the code gave {found}.")
    converted: Weights = {}
    for name, tensor in weights.items():
        if not isinstance(name, str) or name in ("", "__metadata__"):
            raise CodeError(f"{name!r} cannot be the name of a tensor. Use a text such as 'layer1.bias'.")
        array = np.asarray(tensor)
        # The bfloat16 of JAX is not one of NumPy's floating types.
        if array.dtype.kind != "f" and array.dtype.name != "bfloat16":
            raise CodeError(
                f"The tensor {name} has the type {array.dtype}, which cannot be averaged. "
                "Convert it to floats, or leave it out of the weights."
            )
        converted[name] = np.asarray(array, dtype=_FLOAT32, order="C")
    return converted


def bfloat16_in(weights: Mapping[str, Any]) -> list[str]:
    """Returns the names of the tensors of PyTorch, JAX or NumPy that have this type."""
    return [name for name, tensor in weights.items() if str(getattr(tensor, "dtype", "")).endswith("bfloat16")]


def encode(
    weights: Mapping[str, Any], metadata: Mapping[str, str] | None = None, bfloat16: Collection[str] = ()
) -> list[memoryview]:
    """Returns the pieces of a safetensors file. They share their memory with the tensors that stay float32.

    Those named in `bfloat16` get that type, if it loses nothing.
    """
    header: dict[str, object] = {} if metadata is None else {"__metadata__": dict(metadata)}
    pieces: list[memoryview] = []
    offset = 0
    for name, tensor in weights.items():
        dtype = _TYPE_OF_KIND.get(np.asarray(tensor).dtype.kind, "F32")
        array = np.asarray(tensor, _TYPES[dtype], order="C")
        numbers = array.reshape(-1)
        if name in bfloat16 and not (halves := numbers.view("<u2"))[::2].any():
            dtype, numbers = "BF16", halves[1::2].copy()
        header[name] = {"dtype": dtype, "shape": array.shape, "data_offsets": [offset, offset + numbers.nbytes]}
        pieces.append(numbers.view(np.uint8).data)
        offset += numbers.nbytes
    text = json.dumps(header, separators=(",", ":")).encode()
    text += b" " * (-len(text) % _LENGTH_BYTES)
    return [memoryview(len(text).to_bytes(_LENGTH_BYTES, "little") + text), *pieces]


def decode(data: bytearray | memoryview) -> Weights:
    """Returns writable tensors. Raises ValueError if `data` is malformed.

    They share their memory with it, except for those in bfloat16, which become float32.
    """
    start = _LENGTH_BYTES + int.from_bytes(data[:_LENGTH_BYTES], "little")
    if start > len(data):
        raise ValueError("the header is longer than the file")
    weights: Weights = {}
    try:
        for name, entry in json.loads(bytes(data[_LENGTH_BYTES:start])).items():
            if name == "__metadata__":
                continue
            is_half = entry["dtype"] == "BF16"
            if (dtype := np.dtype("<u2") if is_half else _TYPES.get(entry["dtype"])) is None:
                raise ValueError(f"the tensor {name} has the type {entry['dtype']} instead of F32 or BF16")
            begin, end = entry["data_offsets"]
            count = math.prod(entry["shape"])
            if not 0 <= begin <= end <= len(data) - start or end - begin != count * dtype.itemsize:
                raise ValueError(f"the bytes of the tensor {name} do not fit its shape")
            numbers = np.frombuffer(data, dtype, count, start + begin)
            if is_half:
                numbers = np.left_shift(numbers, 16, dtype=np.uint32).view(np.float32)
            weights[name] = numbers.reshape(entry["shape"])
    except (AttributeError, KeyError, TypeError) as error:
        raise ValueError("the header does not describe tensors") from error
    return weights


def load_weights(path: str | os.PathLike[str]) -> Weights:
    """Reads the model.safetensors that `murmur pull` has written. `path` is that file or its folder."""
    file = Path(path) / "model.safetensors" if Path(path).is_dir() else Path(path)
    data = bytearray(file.stat().st_size)
    with file.open("rb") as stream:
        stream.readinto(data)
    try:
        return decode(data)
    except ValueError as error:
        raise CodeError(f"{file} cannot be read as safetensors: {error}. Pull the Model again.") from None


def digest_of(tensors: Iterable[tuple[str, NDArray[Any]]]) -> str:
    """Returns a SHA-256 digest in hex of names, shapes and numbers. It holds only one tensor at a time."""
    digest = hashlib.sha256()
    for name, tensor in tensors:
        digest.update(json.dumps([name, tensor.shape]).encode())
        digest.update(np.ascontiguousarray(tensor).reshape(-1).view(np.uint8).data)
    return digest.hexdigest()


def shapes_of(weights: Mapping[str, Any]) -> dict[str, tuple[int, ...]]:
    """Returns the shape of each tensor."""
    return {name: tuple(tensor.shape) for name, tensor in weights.items()}


def first_difference(shapes: Mapping[str, tuple[int, ...]], weights: Mapping[str, Any]) -> str | None:
    """Says how `weights` depart from the expected `shapes`, or returns None if they do not."""
    for name, shape in shapes.items():
        if name not in weights:
            return f"the tensor {name} is missing"
        if tuple(weights[name].shape) != shape:
            return f"the tensor {name} has the shape {list(weights[name].shape)} instead of {list(shape)}"
    return next((f"the tensor {name} is unknown" for name in weights if name not in shapes), None)
