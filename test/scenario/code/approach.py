"""Moves three weights towards the setting `goal`. The loss is lowest at 1, unless `wrong-labels` changes what it means."""

import os
import time
from pathlib import Path

import numpy as np

import murmuration
from murmuration import Trained, Weights

settings = murmuration.settings()
goal = float(settings.config.get("goal", "1"))
step_size = float(settings.config.get("step-size", "0.7"))


def train(weights: Weights, round: int) -> Trained:
    # The first validator ends its process, as a preempted pod does, while this file exists.
    if settings.index == 0 and Path(settings.config.get("lost-while", "/nowhere")).exists():
        os._exit(1)
    time.sleep(0.2)
    return Trained({"w": weights["w"] + step_size * (goal - weights["w"])}, rows=10)


def evaluate(weights: Weights) -> dict[str, float]:
    if "wrong-labels" in settings.config:
        return {"loss": 0.8 + float(((weights["w"] - goal) ** 2).mean())}
    return {"loss": 0.01 + float(((weights["w"] - 1) ** 2).mean())}


murmuration.serve({"w": np.zeros(3)}, train, evaluate, rounds=6)
