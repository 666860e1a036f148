"""Seeds the usual random generators, so that all validators build the same first weights from one script."""

import importlib.abc
import importlib.util
import random
import sys
from collections.abc import Sequence
from importlib.machinery import ModuleSpec
from types import ModuleType

import numpy as np


def seed_generators(seed: int) -> None:
    """Seeds `random` and NumPy now, and PyTorch once the script imports it. A script's own seeds come later and win."""
    random.seed(seed)
    np.random.seed(seed % 2**32)
    sys.meta_path.insert(0, _SeedTorch(seed))


class _SeedTorch(importlib.abc.MetaPathFinder):
    """Importing PyTorch here would cost seconds, and would come before the variables that a script sets for it."""

    def __init__(self, seed: int) -> None:
        self._seed = seed
        self._is_searching = False

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> ModuleSpec | None:
        if name != "torch" or self._is_searching:
            return None
        self._is_searching = True
        try:
            spec = importlib.util.find_spec(name)
        finally:
            self._is_searching = False
        if spec is None or spec.loader is None:
            return None
        execute = spec.loader.exec_module

        def execute_and_seed(module: ModuleType) -> None:
            execute(module)
            if module.__name__ == "torch":
                module.manual_seed(self._seed)

        spec.loader.exec_module = execute_and_seed  # type: ignore[method-assign]
        return spec
