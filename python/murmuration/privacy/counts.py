"""Estimates the rows of a step. Their exact number would show in the size of the noise, so only noisy counts are used.

src/ml/learning/privacy/dp-sgd.ts does the same for built-in models.
"""

import math

import torch

from .entropy import with_noise


class NoisyCounts:
    def __init__(self, deviation: float) -> None:
        self.deviation = deviation
        self._sum = 0.0
        self._steps = 0

    def add(self, rows: int) -> float:
        """Returns the noisy count. Call it once for each step, whose lease pays for it."""
        count = float(with_noise(torch.tensor(rows, dtype=torch.float64), self.deviation))
        self._sum += count
        self._steps += 1
        return count

    @property
    def usual(self) -> float:
        """The mean plus its standard error, since a divisor that is too small makes the step too long."""
        error = self.deviation / math.sqrt(self._steps)
        return max(self._sum / self._steps, error) + error
