"""Gives the global random generators states that nobody outside the training pod can know."""

import contextlib
import functools
import gc
import hashlib
import random
import secrets
import sys
from collections.abc import Iterator
from typing import Any

import numpy as np

from ..errors import CodeError, log
from ..imports import when_imported

_TWISTER_WORDS = 624
TWISTER_BYTES = 4 * _TWISTER_WORDS
# PyTorch stores each word of its Mersenne Twister in 64 bits, after three such fields with the seed and a position.
_WORDS_IN_TORCH_STATE = slice(3, 3 + _TWISTER_WORDS)


class Secret:
    """A key from the operating system, which the ranks of a pod share and which is never stored.

    The next state of a generator is a hash of the key, a counter and its present state. So ranks that drew the same
    numbers go on doing so, and ranks with seeds of their own still differ.
    """

    def __init__(self) -> None:
        self._key = secrets.token_bytes(32)
        self._count = 0
        self._device_seed: int | None = None
        self._has_reseeded_keras = False

    def reseed(self) -> None:
        """Reseeds Python, NumPy and PyTorch. It is quick enough for every step."""
        self._count += 1
        random.seed(self._derive("python", random.randbytes(8), 32))
        np.random.seed(np.frombuffer(self._derive("numpy", np.random.bytes(8), 32), np.uint32))
        when_imported("torch", self._reseed_torch)

    def reseed_all(self) -> None:
        """Also reseeds the other frameworks that are imported."""
        self.reseed()
        if tensorflow := sys.modules.get("tensorflow"):
            # With any global seed, a tf.function that is traced again repeats its random numbers.
            # But deterministic operations refuse to run without one.
            config = sys.modules.get("tensorflow.python.framework.config")
            needs_seed = config is not None and config.is_op_determinism_enabled()
            tensorflow.random.set_seed(random.getrandbits(63) if needs_seed else None)
        if mlx := sys.modules.get("mlx.core"):
            mlx.random.seed(random.getrandbits(64))
        if not self._has_reseeded_keras:
            # Those that are made later take their seeds from Python's generator.
            self._has_reseeded_keras = True
            for generator in _keras_generators():
                # Layers with the same seed must stay in step, such as those that flip an image and its mask.
                seed = generator.get_config()["seed"]
                state = random.randbytes(8) if seed is None else self._derive("keras", str(seed).encode(), 8)
                generator.state.assign(np.frombuffer(state, np.uint32) >> 1)

    def _reseed_torch(self, torch: Any) -> None:
        has_cuda = torch.cuda.is_initialized()
        if has_cuda and torch.cuda.is_current_stream_capturing():
            # CUDA refuses a new seed while it records a graph. The steps that warm it up have had one.
            return
        # Within torch.func, even the tensor with a generator's state would be wrapped.
        with torch._C._DisableFuncTorch():
            state = torch.get_rng_state().numpy().tobytes()
            device = torch.cuda if has_cuda else torch
            # This gives 64 bits to all GPUs, also to those that are first used later. It is too slow for every step.
            if (seed := device.initial_seed()) != self._device_seed:
                torch.manual_seed(int.from_bytes(self._derive("devices", str(seed).encode(), 8), "little"))
            fill_twister(torch.default_generator, self._derive("torch", state, TWISTER_BYTES))
            self._device_seed = device.initial_seed()

    def _derive(self, name: str, state: bytes, length: int) -> bytes:
        return hashlib.shake_256(self._key + f"{name}/{self._count}/".encode() + state).digest(length)


def fill_twister(generator: Any, entropy: bytes) -> None:
    """Sets the whole state of a generator of PyTorch on the CPU. Of a seed it uses 32 bits, which can all be tried."""
    words = np.frombuffer(entropy, np.uint32)
    state = generator.manual_seed(int(words[0])).get_state()
    stored = state.numpy().view(np.uint64)[_WORDS_IN_TORCH_STATE]
    if len(stored) != len(words) or stored[0] != words[0]:
        raise CodeError("This PyTorch has an unknown generator, so its noise cannot be kept secret. Use PyTorch 2.13.")
    stored[:] = words
    generator.set_state(state)


def _keras_generators() -> list[Any]:
    """Layers such as GaussianNoise have generators of their own, and Keras keeps no list of them."""
    kind = getattr(sys.modules.get("keras.random"), "SeedGenerator", None)
    return [] if kind is None else [one for one in gc.get_objects() if issubclass(type(one), kind)]


@contextlib.contextmanager
def warning_of_seeds() -> Iterator[None]:
    """A seed that a function sets within its round must hold, since it may divide the rows. So it gets a warning."""
    torch = sys.modules.get("torch")
    torch_seed = torch and torch.initial_seed()
    originals: dict[Any, Any] = {module: module.seed for module in (random, np.random)}
    for module, original in originals.items():
        module.seed = functools.partial(_seed_and_warn, original)
    try:
        yield
    finally:
        for module, original in originals.items():
            module.seed = original
    if torch and torch.initial_seed() != torch_seed:
        _warn_once()


def _seed_and_warn(seed: Any, *arguments: Any, **named: Any) -> None:
    seed(*arguments, **named)
    if any(value is not None for value in (*arguments, *named.values())):
        _warn_once()


@functools.cache
def _warn_once() -> None:
    log(
        "The code sets a seed within a round, so whoever knows that seed can repeat what it draws afterwards. "
        "The noise of Opacus and LocalDpMod stays secret. Draw other noise for privacy from np.random.default_rng()."
    )
