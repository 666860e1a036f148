"""Seeds the usual random generators, so that all validators build the same first weights from one script."""

import random

import numpy as np

from .imports import when_imported


def seed_generators(seed: int) -> None:
    """Seeds `random` and NumPy now, and PyTorch once the script imports it. A script's own seeds come later and win."""
    random.seed(seed)
    np.random.seed(seed % 2**32)
    when_imported("torch", lambda torch: torch.manual_seed(seed))
