"""Softmax regression on three clusters of points. Each site has another number of rows, and mostly sees one cluster.

With the arguments FILE and the numbers of sites of each round, it prints how far the weights in FILE are from those of FedAvg.
"""

import sys

import numpy as np
from safetensors.numpy import load_file

CENTRES = np.array([[1.0, 0], [-0.5, 0.87], [-0.5, -0.87]])
ROWS = [600, 400, 300, 6]


def draw(site, count, seed):
    generator = np.random.default_rng([site, seed])
    labels = generator.choice(3, count, p=np.roll([0.8, 0.2, 0], site))
    return np.c_[CENTRES[labels] + generator.normal(0, 0.7, (count, 2)), np.ones(count)], labels


def shares(w, points):
    powers = np.exp(points @ w)
    return powers / powers.sum(axis=1, keepdims=True)


def trained(w, site):
    points, labels = draw(site, ROWS[site], 0)
    for _ in range(5):
        w = w - 0.1 * points.T @ (shares(w, points) - np.eye(3)[labels]) / len(points)
    return w


def compare(file, *rounds):
    w = np.zeros((3, 3))
    for sites in map(int, rounds):
        w = np.average([trained(w, site) for site in range(sites)], axis=0, weights=ROWS[:sites])
    print(np.abs(load_file(file)["w"] - w).max())


def serve(site):
    import murmuration

    points, labels = draw(site, 300, 1)
    murmuration.serve(
        {"w": np.zeros((3, 3))},
        lambda weights, _: murmuration.Trained({"w": trained(weights["w"], site)}, rows=ROWS[site]),
        lambda weights: {"loss": float(-np.log(shares(weights["w"], points)[np.arange(300), labels]).mean())},
    )


if len(sys.argv) > 1:
    compare(*sys.argv[1:])
else:
    serve(site=0)
