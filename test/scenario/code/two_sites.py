"""Softmax regression on two sites. `two_sites.py CASE --compare FILE` prints how far pulled weights are from FedAvg."""

import os
import sys
from pathlib import Path

import numpy as np
from safetensors.numpy import load_file

CASE = sys.argv[1]
ROWS = {"killed": [2000, 2000], "unequal": [9000, 1000], "idle": [1000, 0]}[CASE]
CENTRES = np.random.default_rng(0).normal(size=(6, 10)) * 0.7
ROUNDS, FATAL_ROUND = 20, 17


def draw(site):
    random, count = np.random.default_rng(site + 1), ROWS[site] or 50
    labels = 3 * site + random.integers(3, size=count)
    return np.c_[CENTRES[labels] + random.normal(size=(count, 10)), np.ones(count)], np.eye(6)[labels]


def chances(w, x):
    raised = np.exp(x @ w)
    return raised / raised.sum(1, keepdims=True)


def trained(w, site, epoch):
    """The learning rate falls with the epochs of the process, so a restart raises it tenfold."""
    x, y = draw(site)
    rate = 0.1 * (1 + np.cos(np.pi * epoch / ROUNDS))
    return w - rate * x.T @ (chances(w, x) - y) / len(x)


def compare(file):
    w = np.zeros((11, 6))
    for epoch in range(ROUNDS):
        second = epoch % (FATAL_ROUND - 1) if CASE == "killed" else epoch
        w = np.average([trained(w, 0, epoch), trained(w, 1, second)], axis=0, weights=ROWS)
    print(np.abs(load_file(file)["w"] - w).max())


def serve(marker):
    import murmuration

    site, epochs = murmuration.settings().index, iter(range(ROUNDS))
    x, y = draw(site)

    def train(weights, round):
        if (CASE, site, round) == ("killed", 1, FATAL_ROUND) and not marker.exists():
            marker.touch()
            os._exit(137)
        return murmuration.Trained({"w": trained(weights["w"], site, next(epochs))}, rows=ROWS[site])

    def evaluate(weights):
        return {"loss": float(-np.log((chances(weights["w"], x) * y).sum(1)).mean())}

    murmuration.serve({"w": np.zeros((11, 6))}, train, evaluate, rounds=ROUNDS)


if sys.argv[2] == "--compare":
    compare(sys.argv[3])
else:
    serve(Path(sys.argv[2]))
