"""Decides what code draws before it trains: its models from the seed that all owners know, and all else in secret.

The secret is the same after a restart, so that rows which were held out stay so. See ADR 134.
"""

import contextlib
import functools
import hashlib
import itertools
import os
import random
import re
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import numpy as np

from .connection import TOKEN_VARIABLE
from .imports import when_imported
from .noise import TWISTER_BYTES, fill_twister

SITE_VARIABLE = "MURMURATION_VALIDATOR"
SECRET_FILE = "seed"
"""Beside the token. All validators of one owner have the same."""

_DIVIDES_ROWS = re.compile(rb"\.shard\(|\.of\b|num-partitions")
_MAX_SOURCES = 2000


def seed_generators(seed: int) -> None:
    """Seeds `random` and NumPy now, and PyTorch once the script imports it. A script's own seeds come later and win."""
    random.seed(seed)
    np.random.seed(seed % 2**32)
    when_imported("torch", lambda torch: torch.manual_seed(seed))


def begin_in_secret(seed: int, sources: Sequence[str | Path]) -> None:
    """Seeds the generators for the code in these folders. Until `end_of_building`, models draw from `seed` instead."""
    end_of_building()
    key = _key_for(sources)
    if key is None:
        # A Model that was stored without a secret has divided its rows by this seed.
        seed_generators(seed)
    else:
        _Building.current = _Building(seed, key)


def end_of_building() -> None:
    """Gives the frameworks their own functions back, before they are compiled."""
    if _Building.current is not None:
        _Building.current.end()
    _Building.current = None


def _key_for(sources: Sequence[str | Path]) -> bytes | None:
    token = os.environ.get(TOKEN_VARIABLE)
    file = None if token is None else Path(token).with_name(SECRET_FILE)
    if file is None or not file.is_file():
        return None
    # Validators that divide common rows must hold out the same ones, and have nothing to hide from each other.
    files = itertools.islice((one for folder in sources for one in Path(folder).rglob("*.py")), _MAX_SOURCES)
    divides = any(one.is_file() and _DIVIDES_ROWS.search(one.read_bytes()) for one in files)
    return file.read_bytes() + b"/" + (b"" if divides else os.environ.get(SITE_VARIABLE, "").encode())


class _Stream:
    """A global generator, with a second state for models. It has none once the code has set a seed of its own."""

    def __init__(self, get: Callable[[], Any], put: Callable[[Any], object], for_models: Any) -> None:
        self.get, self.put, self.for_models = get, put, for_models


class _Building:
    """Swaps the states while a model is built, since its frozen and constant tensors must be equal for all owners."""

    current: "_Building | None" = None

    def __init__(self, seed: int, key: bytes) -> None:
        self._seed = seed
        self._key = key
        self._is_swapped = False
        self._has_ended = False
        self._patches: dict[tuple[Any, str], tuple[Any, Any]] = {}
        """The original and its wrapper, by owner and name."""
        self._torch_seed: tuple[Any, int] | None = None
        random.seed(self._derive("python", 32))
        np.random.seed(np.frombuffer(self._derive("numpy", 32), np.uint32))
        numpy_state = np.random.RandomState(seed % 2**32).get_state()
        self._streams = {
            "python": _Stream(random.getstate, random.setstate, random.Random(seed).getstate()),
            "numpy": _Stream(np.random.get_state, np.random.set_state, numpy_state),
        }
        self._notice_seeds("python", random)
        self._notice_seeds("numpy", np.random)
        self._with("torch", self._begin_torch)
        self._with("keras", lambda keras: self._share_constructors(keras.initializers.Initializer))
        # It draws the head of a pretrained model after its constructor.
        self._with("transformers.modeling_utils", lambda one: self._share(one.PreTrainedModel, "initialize_weights"))

    def end(self) -> None:
        self._has_ended = True
        self._streams.clear()
        for owner, name in self._patches:
            self._show(owner, name, is_patched=False)

    def _with(self, module: str, action: Callable[[Any], None]) -> None:
        when_imported(module, lambda imported: None if self._has_ended else action(imported))

    def _derive(self, name: str, length: int) -> bytes:
        return hashlib.shake_256(self._key + f"/{name}".encode()).digest(length)

    def _begin_torch(self, torch: Any) -> None:
        torch.manual_seed(int.from_bytes(self._derive("devices", 8), "little"))
        fill_twister(torch.default_generator, self._derive("torch", TWISTER_BYTES))
        self._torch_seed = torch, torch.initial_seed()
        for_models = torch.Generator().manual_seed(self._seed).get_state()
        self._streams["torch"] = _Stream(torch.get_rng_state, torch.set_rng_state, for_models)
        self._share_constructors(torch.nn.Module)
        self._share(torch.nn.Module, "apply")
        for name in [one for one in vars(torch.nn.init) if one.endswith("_") and not one.startswith("_")]:
            self._share(torch.nn.init, name)

    def _notice_seeds(self, stream: str, module: Any) -> None:
        def seed(original: Any, *arguments: Any, **named: Any) -> Any:
            self._streams.pop(stream, None)
            return original(*arguments, **named)

        self._patch(module, "seed", seed)

    def _notice_torch_seed(self, expected: int | None = None) -> None:
        if self._torch_seed is not None:
            torch, secret = self._torch_seed
            if torch.initial_seed() != (secret if expected is None else expected):
                self._streams.pop("torch", None)

    @contextlib.contextmanager
    def _for_models(self) -> Iterator[None]:
        if self._is_swapped or self._has_ended:
            yield
            return
        self._notice_torch_seed()
        secrets = {name: stream.get() for name, stream in self._streams.items()}
        for stream in self._streams.values():
            stream.put(stream.for_models)
        self._is_swapped = True
        try:
            yield
        finally:
            self._is_swapped = False
            if "torch" in secrets:
                self._notice_torch_seed(self._seed)
            for name in secrets.keys() & self._streams.keys():
                stream = self._streams[name]
                stream.for_models = stream.get()
                stream.put(secrets[name])

    def _share(self, owner: Any, name: str) -> None:
        def call(original: Any, *arguments: Any, **named: Any) -> Any:
            with self._for_models():
                return original(*arguments, **named)

        self._patch(owner, name, call)

    def _share_constructors(self, base: Any) -> None:
        """Covers the subclasses that exist, and those that the code defines later."""

        def construct(original: Any, /, *arguments: Any, **named: Any) -> Any:
            # Lightning finds hyperparameters in the frames of constructors, and stops at any other frame.
            parents = type(arguments[0]).__mro__[1:]
            for parent in parents:
                self._show(parent, "__init__", is_patched=False)
            try:
                with self._for_models():
                    return original(*arguments, **named)
            finally:
                for parent in parents:
                    self._show(parent, "__init__", is_patched=not self._has_ended)

        def on_subclass(kind: Any, /, **named: Any) -> None:
            super(base, kind).__init_subclass__(**named)
            if not self._has_ended:
                self._patch(kind, "__init__", construct)

        base.__init_subclass__ = classmethod(on_subclass)
        waiting = base.__subclasses__()
        while waiting:
            waiting.extend((kind := waiting.pop()).__subclasses__())
            self._patch(kind, "__init__", construct)

    def _patch(self, owner: Any, name: str, around: Callable[..., Any]) -> None:
        """`around` gets the original as its first argument."""
        original = vars(owner).get(name)
        if not callable(original) or (owner, name) in self._patches:
            return

        @functools.wraps(original)
        def wrapper(*arguments: Any, **named: Any) -> Any:
            return around(original, *arguments, **named)

        self._patches[owner, name] = original, wrapper
        setattr(owner, name, wrapper)

    def _show(self, owner: Any, name: str, is_patched: bool) -> None:
        """Leaves alone what a library has replaced meanwhile."""
        both = self._patches.get((owner, name))
        if both is not None and vars(owner).get(name) in both:
            setattr(owner, name, both[is_patched])
