"""Changes of Flower's classes that are undone at the end of a block."""

from __future__ import annotations

import contextlib
import functools
import logging
from collections.abc import Callable
from typing import Any
from unittest.mock import patch


class Patches(contextlib.ExitStack):
    def wrap(self, kind: type[Any], method: str, hook: Callable[..., Any]) -> None:
        """Lets `hook` run in place of a method, also where subclasses override it. It gets the method first."""
        if (original := vars(kind).get(method)) is not None:

            @functools.wraps(original)
            def wrapper(*args: Any, **named: Any) -> Any:
                return hook(original, *args, **named)

            self.replace(kind, method, wrapper)
        for subclass in kind.__subclasses__():
            self.wrap(subclass, method, hook)

    def replace(self, owner: object, name: str, value: object) -> None:
        self.enter_context(patch.object(owner, name, value))

    def silence_flower(self) -> None:
        logger = logging.getLogger("flwr")
        self.callback(logger.setLevel, logger.level)
        logger.setLevel(logging.ERROR)
