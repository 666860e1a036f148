"""Turns the bytes of a batch into arrays, and the outputs of the code into bytes."""

import dataclasses
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import numpy as np

from ..errors import CodeError

Batch = dict[str, Any]
"""Arrays by name. Texts and the bytes of files come as lists."""

_TYPES = {
    "BOOL": np.dtype(bool),
    **{f"UINT{8 * size}": np.dtype(f"<u{size}") for size in (1, 2, 4, 8)},
    **{f"INT{8 * size}": np.dtype(f"<i{size}") for size in (1, 2, 4, 8)},
    **{f"FP{8 * size}": np.dtype(f"<f{size}") for size in (2, 4, 8)},
}
_NAMES = {dtype: name for name, dtype in _TYPES.items()}
_LENGTH_BYTES = 4


def decode_inputs(heads: Sequence[Mapping[str, Any]], body: memoryview) -> Batch:
    inputs, end = {}, 0
    for head in heads:
        data, end = body[end : end + head["bytes"]], end + head["bytes"]
        if head["datatype"] == "BYTES":
            inputs[head["name"]] = np.array(list(_strings(data)), object).reshape(head["shape"]).tolist()
        else:
            array = np.frombuffer(data, _TYPES[head["datatype"]]).reshape(head["shape"])
            inputs[head["name"]] = array if array.flags.aligned else array.copy()
    return inputs


def _strings(data: memoryview) -> Iterator[str | bytes]:
    """One that is no text is a file, such as an image."""
    while data:
        end = _LENGTH_BYTES + int.from_bytes(data[:_LENGTH_BYTES], "little")
        one, data = bytes(data[_LENGTH_BYTES:end]), data[end:]
        try:
            yield one.decode()
        except UnicodeDecodeError:
            yield one


def encode_outputs(outputs: Any) -> tuple[list[dict[str, Any]], list[memoryview]]:
    heads, pieces = [], []
    for name, value in _named(outputs).items():
        array = _array_of(value)
        if array.ndim == 0 or array.size == 0:
            raise CodeError(f"The output {name} is a single value or empty. Return one entry for each row.")
        datatype, data = _NAMES.get(array.dtype), array
        if datatype is None:
            datatype, data = "BYTES", np.frombuffer(b"".join(_with_length(name, one) for one in array.flat), np.uint8)
        pieces.append(np.ascontiguousarray(data).reshape(-1).view(np.uint8).data)
        heads.append({"name": name, "datatype": datatype, "shape": array.shape, "bytes": data.nbytes})
    return heads, pieces


def _named(outputs: Any) -> dict[str, Any]:
    """A model of transformers also returns what it has not computed, and its cache."""
    if isinstance(outputs, tuple):
        names = getattr(outputs, "_fields", None) or [f"output_{at}" for at in range(len(outputs))]
        outputs = dict(zip(names, outputs, strict=True))
    elif dataclasses.is_dataclass(outputs) and not isinstance(outputs, Mapping):
        outputs = vars(outputs)
    elif isinstance(outputs, list) and outputs and isinstance(outputs[0], Mapping):
        outputs = {name: [row[name] for row in outputs] for name in outputs[0]}
    if not isinstance(outputs, Mapping):
        return {"outputs": outputs}
    return {str(name): one for name, one in outputs.items() if one is not None and name != "past_key_values"}


def _array_of(value: Any) -> Any:
    if hasattr(value, "detach"):
        value = value.detach().cpu()
        return (value.float() if str(value.dtype).endswith("bfloat16") else value).numpy()
    # An array of texts would lose their trailing zeros.
    has_strings = isinstance(value, list) and bool(value) and isinstance(value[0], str | bytes)
    array = np.asarray(value, object if has_strings else None)
    return array.astype(np.float32) if array.dtype.name == "bfloat16" else array


def _with_length(name: str, one: Any) -> bytes:
    if not isinstance(one, str | bytes):
        kind = type(one).__name__
        raise CodeError(f"The output {name} has a value of the type {kind}. Return numbers or texts.")
    data = one.encode() if isinstance(one, str) else one
    return len(data).to_bytes(_LENGTH_BYTES, "little") + data
