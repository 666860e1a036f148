"""Each round moves halfway to the site's mean, so FedAvg is known exactly. The setting `does` adds a mishap."""

import os

import numpy as np

import murmuration

settings = murmuration.settings()
site = int(settings.node_config.get("site", settings.index))
does = settings.config.get("does")
rows, mean = (100, 300, 600)[site], float(settings.node_config.get("mean", (1.0, 2.0, 4.0)[site]))


def train(weights: murmuration.Weights, round: int) -> murmuration.Trained:
    if round == 2 and does == "stop" and site > 0:
        breakpoint()
    if round == 2 and does == "raise" and site == 1:
        raise KeyError("label")
    if round == 2 and does == "crash" and site == 1:
        os._exit(7)
    return murmuration.Trained({"mean": (weights["mean"] + mean) / 2}, rows=rows)


def evaluate(weights: murmuration.Weights) -> dict[str, float]:
    return {"loss": float(np.mean((weights["mean"] - mean) ** 2)), "reach": float(weights["mean"][0])}


result = murmuration.serve({"mean": np.zeros(int(settings.config.get("size", "1")))}, train, evaluate, rounds=5)
(murmuration.outputs() / "mean.txt").write_text(str(result["mean"][0]))
