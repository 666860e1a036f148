"""A small neural network that tells three spiral arms apart. It needs only NumPy.

Run it on a fleet with `murmur train samples/code/numpy/train.py`.
"""

import numpy as np

import murmuration
from murmuration import Trained, Weights

CLASSES = 3
HIDDEN = 32
BATCH = 32

settings = murmuration.settings()
step_size = float(settings.config.get("step-size", "0.3"))


def spirals(count: int, generator: np.random.Generator) -> tuple[np.ndarray, np.ndarray]:
    labels = generator.integers(CLASSES, size=count)
    radius = generator.uniform(0.2, 2, count)
    angle = 2 * np.pi * labels / CLASSES + 1.5 * radius + generator.normal(0, 0.25, count)
    return np.stack([radius * np.cos(angle), radius * np.sin(angle)], axis=1), labels


# Each validator has rows of its own. Your code would read them from a volume here.
own_rows = np.random.default_rng([settings.seed, settings.index, 1])
train_points, train_labels = spirals(960, own_rows)
test_points, test_labels = spirals(600, own_rows)


def first_weights() -> Weights:
    # All validators have the same seed, so they begin with the same weights.
    generator = np.random.default_rng(settings.seed)
    return {
        "hidden.weight": generator.normal(0, 1, (2, HIDDEN)),
        "hidden.bias": np.zeros(HIDDEN),
        "output.weight": generator.normal(0, 0.01, (HIDDEN, CLASSES)),
        "output.bias": np.zeros(CLASSES),
    }


def forward(weights: Weights, points: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Returns the hidden layer, and the probability of each class."""
    hidden = np.maximum(points @ weights["hidden.weight"] + weights["hidden.bias"], 0)
    scores = hidden @ weights["output.weight"] + weights["output.bias"]
    exponentials = np.exp(scores - scores.max(axis=1, keepdims=True))
    return hidden, exponentials / exponentials.sum(axis=1, keepdims=True)


def train(weights: Weights, round: int) -> Trained:
    """One round is one pass over this validator's rows."""
    order = np.random.default_rng(round).permutation(len(train_labels))
    for batch in order.reshape(-1, BATCH):
        points = train_points[batch]
        hidden, probabilities = forward(weights, points)
        output_gradient = (probabilities - np.eye(CLASSES)[train_labels[batch]]) / BATCH
        hidden_gradient = (output_gradient @ weights["output.weight"].T) * (hidden > 0)
        weights["output.weight"] -= step_size * hidden.T @ output_gradient
        weights["output.bias"] -= step_size * output_gradient.sum(axis=0)
        weights["hidden.weight"] -= step_size * points.T @ hidden_gradient
        weights["hidden.bias"] -= step_size * hidden_gradient.sum(axis=0)
    return Trained(weights, rows=len(train_labels))


def evaluate(weights: Weights) -> dict[str, float]:
    _, probabilities = forward(weights, test_points)
    of_label = probabilities[np.arange(len(test_labels)), test_labels]
    return {
        "loss": float(-np.log(np.maximum(of_label, 1e-12)).mean()),
        "accuracy": float((probabilities.argmax(axis=1) == test_labels).mean()),
    }


murmuration.serve(first_weights(), train, evaluate, rounds=15)
