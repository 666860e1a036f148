"""Seeds the global random generators for the first weights and for evaluations, but not for training."""

import contextlib
import sys
from collections.abc import Iterator

from murmuration.noise import Secret
from murmuration.seeding import seed_generators


def seed_frameworks(seed: int) -> None:
    """Seeds Python, whose generator Keras uses, NumPy, PyTorch, and other frameworks that are already imported."""
    seed_generators(seed)
    if tensorflow := sys.modules.get("tensorflow"):
        tensorflow.random.set_seed(seed)
    if mlx := sys.modules.get("mlx.core"):
        mlx.random.seed(seed)


@contextlib.contextmanager
def seeded(seed: int, secret: Secret) -> Iterator[None]:
    """Lets the block draw the same numbers each time. What is drawn after it does not follow from the seed."""
    seed_frameworks(seed)
    try:
        yield
    finally:
        secret.reseed_all()
