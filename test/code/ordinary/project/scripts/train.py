"""A project with scripts/, src/ and data/. It runs as `python scripts/train.py` from its root."""

import numpy as np
from shop import RATE

import murmuration

settings = murmuration.settings()
mean = np.loadtxt("data/rows.txt").mean() + float(settings.node_config.get("shift", 0))
best = murmuration.serve(
    {"w": np.zeros(1)},
    lambda weights, round: {"w": weights["w"] + RATE * (mean - weights["w"])},
    lambda weights: {"val_loss": (weights["w"][0] - mean) ** 2, "reach": weights["w"][0]},
    rounds=5,
)
(murmuration.outputs() / "report.txt").write_text(f"site {settings.index} of {settings.of} has the mean {mean}")
print("the result is", best["w"][0])
