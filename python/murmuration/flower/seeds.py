"""Seeds the global random generators for the first weights and for evaluations, but not for training."""

import contextlib
import random
import secrets
import sys
from collections.abc import Iterator

import numpy as np

from murmuration.seeding import seed_generators


def seed_frameworks(seed: int) -> None:
    """Seeds Python, whose generator Keras uses, NumPy, PyTorch, and other frameworks that are already imported."""
    seed_generators(seed)
    _seed_imported(seed)


def unseed_frameworks() -> None:
    """Others know the Model's seed, and could subtract the noise that an app adds for privacy."""
    seed_generators(secret_seed())
    _unseed_imported()


def secret_seed() -> int:
    return secrets.randbits(32)


@contextlib.contextmanager
def seeded(seed: int) -> Iterator[None]:
    """Lets the block draw the same numbers each time. What is drawn after it does not depend on the seed."""
    _seed_imported(seed)
    try:
        yield
    finally:
        _unseed_imported()


def _seed_imported(seed: int) -> None:
    random.seed(seed)
    np.random.seed(seed % 2**32)
    if torch := sys.modules.get("torch"):
        torch.manual_seed(seed)
    if tensorflow := sys.modules.get("tensorflow"):
        tensorflow.random.set_seed(seed)
    if mlx := sys.modules.get("mlx.core"):
        mlx.random.seed(seed)


def _unseed_imported() -> None:
    _seed_imported(secret_seed())
    if tensorflow := sys.modules.get("tensorflow"):
        # With any global seed, a tf.function that is traced again repeats its random numbers.
        tensorflow.random.set_seed(None)
