"""The rows and the model: points on three spirals, and a perceptron with one hidden layer."""

import numpy as np
from numpy.typing import NDArray

ARMS = 3
HIDDEN = 32
BATCH = 20

Model = dict[str, NDArray[np.float64]]
Rows = tuple[NDArray[np.float64], NDArray[np.int64]]


def draw_rows(count: int, seed: int) -> Rows:
    """Points, and the spiral on which each lies."""
    random = np.random.default_rng(seed)
    arms = random.integers(ARMS, size=count)
    radius = random.uniform(0.2, 2, count)
    angle = 2 * np.pi * arms / ARMS + 2 * radius + random.normal(0, 0.2, count)
    return np.stack([radius * np.cos(angle), radius * np.sin(angle)], axis=1), arms


def training_rows(partition: int) -> Rows:
    return draw_rows(400, seed=2 * partition)


def validation_rows(partition: int) -> Rows:
    return draw_rows(200, seed=2 * partition + 1)


def new_model() -> Model:
    return {
        "hidden.weight": np.random.randn(2, HIDDEN),
        "hidden.bias": np.zeros(HIDDEN),
        "output.weight": np.random.randn(HIDDEN, ARMS) / HIDDEN,
        "output.bias": np.zeros(ARMS),
    }


def forward(model: Model, points: NDArray[np.float64]) -> tuple[NDArray[np.float64], ...]:
    """The hidden layer, and the probability of each spiral."""
    hidden = np.maximum(0, points @ model["hidden.weight"] + model["hidden.bias"])
    logits = hidden @ model["output.weight"] + model["output.bias"]
    odds = np.exp(logits - logits.max(axis=1, keepdims=True))
    return hidden, odds / odds.sum(axis=1, keepdims=True)


def train_epoch(model: Model, rows: Rows, step_size: float) -> None:
    points, arms = rows
    for batch in np.array_split(np.random.permutation(len(arms)), len(arms) // BATCH):
        hidden, probabilities = forward(model, points[batch])
        output_step = (probabilities - np.eye(ARMS)[arms[batch]]) * step_size / len(batch)
        hidden_step = (output_step @ model["output.weight"].T) * (hidden > 0)
        model["output.weight"] -= hidden.T @ output_step
        model["output.bias"] -= output_step.sum(axis=0)
        model["hidden.weight"] -= points[batch].T @ hidden_step
        model["hidden.bias"] -= hidden_step.sum(axis=0)


def measure(model: Model, rows: Rows) -> tuple[float, float]:
    """The cross-entropy and the accuracy."""
    points, arms = rows
    _, probabilities = forward(model, points)
    loss = -np.log(np.maximum(probabilities[np.arange(len(arms)), arms], 1e-12)).mean()
    return float(loss), float((probabilities.argmax(axis=1) == arms).mean())
