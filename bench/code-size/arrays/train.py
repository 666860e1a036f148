"""Weights of any size that cost almost nothing to train: each round moves them halfway to 1.

With a folder as its argument, it checks the weights that were pulled into it.
"""

import sys

import numpy as np

import murmuration

TENSORS = 16


def evaluate(weights: murmuration.Weights) -> float:
    return float(np.mean([(1 - tensor[::4096]) ** 2 for tensor in weights.values()]))


def train(weights: murmuration.Weights, round: int) -> murmuration.Weights:
    # Validators take different steps, so that there is something to merge.
    step = 0.5 + 0.01 * murmuration.settings().index
    for tensor in weights.values():
        tensor *= 1 - step
        tensor += step
    return weights


if len(sys.argv) > 1:
    loss = evaluate(murmuration.load_weights(sys.argv[1]))
    assert loss < 0.3, f"the pulled weights have the loss {loss}"
else:
    size = int(murmuration.settings().config.get("weights", TENSORS)) // TENSORS
    # Equal chunks would be stored and sent only once.
    random = np.random.default_rng(1)
    first = {f"layer{at}": random.random(size, dtype=np.float32) for at in range(TENSORS)}
    murmuration.serve(first, train, evaluate)
