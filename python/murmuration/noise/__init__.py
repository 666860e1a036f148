"""Keeps the noise of training secret. All owners know the Model's seed, and the seeds in the code. See ADR 134."""

from .generators import Secret, warning_of_seeds
from .libraries import protect_flower, protect_opacus

__all__ = ["Secret", "protect_flower", "protect_opacus", "warning_of_seeds"]
