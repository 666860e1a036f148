"""Seeds the global random generators, so that all validators draw the same first weights."""

import secrets
import sys

from murmuration.seeding import seed_generators


def seed_frameworks(seed: int) -> None:
    """Seeds Python, whose generator Keras uses, NumPy, PyTorch, and other frameworks that are already imported."""
    seed_generators(seed)
    if torch := sys.modules.get("torch"):
        torch.manual_seed(seed)
    if tensorflow := sys.modules.get("tensorflow"):
        tensorflow.random.set_seed(seed)
    if mlx := sys.modules.get("mlx.core"):
        mlx.random.seed(seed)


def unseed_frameworks() -> None:
    """Others know the Model's seed, and could subtract the noise that an app adds for privacy."""
    seed_frameworks(secrets.randbits(32))
