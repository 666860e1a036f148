"""Keeps the noise of training secret. All owners know the Model's seed, and the seeds in the code. See ADR 134."""

from .generators import TWISTER_BYTES, Secret, fill_twister, warning_of_seeds
from .libraries import protect_flower, protect_opacus

__all__ = ["TWISTER_BYTES", "Secret", "fill_twister", "protect_flower", "protect_opacus", "warning_of_seeds"]
