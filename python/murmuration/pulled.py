"""Checks that a pulled file is loaded onto the frozen tensors with which it was trained."""

import json
import os
from pathlib import Path

from .errors import CodeError

_LENGTH_BYTES = 8


def frozen_digest_in(path: str | os.PathLike[str]) -> str | None:
    """Returns the digest of the frozen tensors that `murmur pull` has put into a file, if the training had any."""
    file = Path(path) / "model.safetensors" if Path(path).is_dir() else Path(path)
    with file.open("rb") as stream:
        header = json.loads(stream.read(int.from_bytes(stream.read(_LENGTH_BYTES), "little")))
    digest: str | None = header.get("__metadata__", {}).get("frozen")
    return digest


def misfit(path: str | os.PathLike[str], difference: str) -> CodeError:
    """The error for a file whose tensors are not those of the model."""
    return CodeError(f"{os.fspath(path)} does not fit the model: {difference}. Build the model as in training.")


def other_base(path: str | os.PathLike[str]) -> CodeError:
    """The error for a model whose frozen tensors have another digest."""
    return CodeError(
        f"{os.fspath(path)} was trained with other frozen weights than this model has. Start from the same pretrained "
        "model as in training. If you have changed it on purpose, for example by quantizing, pass check_frozen=False."
    )
