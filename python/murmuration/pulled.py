"""Checks that a pulled file is loaded with the frozen and the local tensors with which it was trained."""

import json
import os
from pathlib import Path

from .errors import CodeError
from .output_folder import outputs
from .tensors import Weights, digest_of, encode, load_weights

_LENGTH_BYTES = 8
_LOCAL_FILE = "local.safetensors"

SERVED = "The version"
"""Stands for the path in the errors of a serving pod."""


def frozen_digest_in(path: str | os.PathLike[str]) -> str | None:
    """Returns the digest of the frozen tensors that `murmur pull` has put into a file, if the training had any."""
    return _metadata_of(_file_of(path)).get("frozen")


def save_local(trained: Weights, constants: Weights, pulled: Weights) -> None:
    """Writes this site's own tensors to the output folder. Trained ones fit only the `pulled` weights."""
    if trained or constants:
        beside = {"beside": _digest(pulled)} if trained else {}
        (outputs() / _LOCAL_FILE).write_bytes(b"".join(encode({**trained, **constants}, beside)))


def load_with_local(path: str | os.PathLike[str], site: str | None) -> Weights:
    """Returns the pulled tensors, and the local ones of a site if the training had such."""
    file = _file_of(path)
    weights = load_weights(file)
    files = {one.parent.name: one for one in sorted(file.parent.glob(f"outputs/*/{_LOCAL_FILE}"))}
    if "local" not in _metadata_of(file):
        if site is not None:
            raise CodeError(
                f"{file} is the same for all sites, since its training had no local tensors: leave out site."
            )
        return weights
    if not files:
        raise CodeError(
            f"{file} lacks the tensors that stay at each site. murmur pull fetches them from the validators "
            "once the run has ended."
        )
    local = files.get(site or min(files))
    if local is None or (site is None and len({one.read_bytes() for one in files.values()}) > 1):
        example = min(load_weights(files[min(files)]))
        raise CodeError(
            f"Each site has tensors of its own, such as {example}. "
            f"Choose one of {', '.join(files)}, as in site={min(files)!r}."
        )
    if (beside := _metadata_of(local).get("beside")) is not None and beside != _digest(weights):
        raise CodeError(f"{local} belongs to another version than {file}. Pull the last version of the last run.")
    return {**weights, **load_weights(local)}


def _file_of(path: str | os.PathLike[str]) -> Path:
    return Path(path) / "model.safetensors" if Path(path).is_dir() else Path(path)


def _metadata_of(file: Path) -> dict[str, str]:
    with file.open("rb") as stream:
        header = json.loads(stream.read(int.from_bytes(stream.read(_LENGTH_BYTES), "little")))
    return dict(header.get("__metadata__", {}))


def _digest(weights: Weights) -> str:
    return digest_of((name, weights[name]) for name in sorted(weights))


def misfit(path: str | os.PathLike[str], difference: str) -> CodeError:
    """The error for a file whose tensors are not those of the model."""
    return CodeError(f"{os.fspath(path)} does not fit the model: {difference}. Build the model as in training.")


def other_base(path: str | os.PathLike[str]) -> CodeError:
    """The error for a model whose frozen tensors have another digest."""
    return CodeError(
        f"{os.fspath(path)} was trained with other frozen weights than this model has. Start from the same pretrained "
        "model as in training. If you have changed it on purpose, for example by quantizing, pass check_frozen=False."
    )
