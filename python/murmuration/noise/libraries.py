"""Lets the libraries for differential privacy draw in secret, even right after the code has set a seed."""

import functools
import secrets
import sys
from collections.abc import Callable
from typing import Any

import numpy as np

from ..errors import log
from ..imports import when_imported
from .generators import TWISTER_BYTES, fill_twister


@functools.cache
def protect_opacus() -> None:
    """Covers its noise and its Poisson sampling, since its epsilon assumes that both are unknown."""

    def protect(_: object) -> None:
        _wrap("opacus", "_generate_noise", _opacus_noise)
        for name in ("UniformWithReplacementSampler", "DistributedUniformWithReplacementSampler"):
            for sampler in {getattr(module, name) for module in _modules_with("opacus", name)}:
                sampler.__iter__ = functools.partialmethod(_opacus_batches, sampler.__iter__)

    when_imported("opacus", protect)


@functools.cache
def protect_flower() -> None:
    """Covers the LocalDpMod of both of Flower's APIs. Flower's strategies must have been imported."""
    _wrap("flwr", "add_gaussian_noise_inplace", _flower_noise)


def _opacus_noise(
    draw: Any, std: float, reference: Any, generator: Any = None, secure_mode: bool = False, **named: Any
) -> Any:
    return draw(std, reference, _secret_instead_of(generator, str(reference.device)), secure_mode, **named)


def _opacus_batches(sampler: Any, iterate: Any) -> Any:
    sampler.generator = _secret_instead_of(sampler.generator, "cpu")
    return iterate(sampler)


def _secret_instead_of(given: Any, device: str) -> Any:
    """Even a torch.Generator() without a seed is the same everywhere. Only those of the secure mode are kept."""
    if given is not None and "torchcsprng" in sys.modules:
        return given
    generator = sys.modules["torch"].Generator(device).manual_seed(secrets.randbits(64))
    if device == "cpu":
        fill_twister(generator, secrets.token_bytes(TWISTER_BYTES))
    return generator


def _flower_noise(add: Any, *arguments: Any, **named: Any) -> Any:
    np.random.seed()  # Without an argument, NumPy takes 128 bits from the operating system.
    return add(*arguments, **named)


def _wrap(package: str, name: str, wrapper: Callable[..., Any]) -> None:
    """Replaces a function in all modules that have imported it. `wrapper` gets the original as its first argument."""
    for module in _modules_with(package, name):
        setattr(module, name, functools.partial(wrapper, getattr(module, name)))


def _modules_with(package: str, name: str) -> list[Any]:
    modules = [one for path, one in list(sys.modules.items()) if path.startswith(f"{package}.")]
    found = [module for module in modules if name in getattr(module, "__dict__", ())]
    if not found:
        log(f"This release of {package} has no {name}, so others may be able to repeat what it draws for privacy.")
    return found
