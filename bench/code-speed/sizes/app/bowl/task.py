"""Each site moves all weights a tenth of the way to a target of its own. Its rows grow with its number."""

import json
import time
from collections.abc import Sequence
from functools import cache
from pathlib import Path

import numpy as np

SIZE = 250_000


def first_weights(seed: int, tensors: int) -> list[np.ndarray]:
    return [_draw(seed, 2, at) for at in range(tensors)]


class Site:
    def __init__(self, seed: int, index: int, log: str) -> None:
        self.rows = 100 + 10 * index
        self._target = _target(seed, index)
        self._log = Path(log) / f"node-{index}.jsonl" if log else None

    def train(self, tensors: Sequence[np.ndarray]) -> list[np.ndarray]:
        if self._log is not None:
            sample = [float(tensor[-1]) for tensor in tensors]
            with self._log.open("a") as log:
                log.write(json.dumps({"time": time.time(), "cpu": time.process_time(), "sample": sample}) + "\n")
        return [tensor + 0.1 * (self._target - tensor) for tensor in tensors]

    def loss(self, tensors: Sequence[np.ndarray]) -> float:
        return float(np.mean((tensors[0] - self._target) ** 2))


@cache
def _target(seed: int, index: int) -> np.ndarray:
    return _draw(seed, 0, 0) + 0.2 * _draw(seed, 1, index)


def _draw(*seed: int) -> np.ndarray:
    return np.random.default_rng(seed).standard_normal(SIZE, dtype=np.float32)
