"""A perceptron with one hidden layer for the digits that scikit-learn bundles."""

from functools import cache

import numpy as np
from sklearn.datasets import load_digits

TEST_ROWS = 360
HIDDEN = 48
BATCH = 16
# The lower, the more the nodes differ in their labels and sizes.
DIRICHLET_ALPHA = 0.3
MIN_ROWS = 30
# The rows of the first node, as a multiple of those of each other one.
RATIOS = {"tenfold": 10, "hundredfold": 100}

Model = dict[str, np.ndarray]
Rows = tuple[np.ndarray, np.ndarray]


@cache
def _shuffled(seed: int) -> Rows:
    pixels, labels = load_digits(return_X_y=True)
    order = np.random.default_rng(seed).permutation(len(labels))
    return pixels[order] / 16, labels[order]


def test_rows(seed: int) -> Rows:
    """Rows that no node has."""
    pixels, labels = _shuffled(seed)
    return pixels[:TEST_ROWS], labels[:TEST_ROWS]


@cache
def own_rows(seed: int, division: str, index: int, of: int) -> tuple[Rows, Rows]:
    """The training and the validation rows of a node."""
    pixels, labels = (column[TEST_ROWS:] for column in _shuffled(seed))
    if division == "sorted":
        parts = np.array_split(np.argsort(labels, kind="stable"), of)
    elif division in RATIOS:
        large = len(labels) * RATIOS[division] // (RATIOS[division] + of - 1)
        others = large + np.argsort(labels[large:], kind="stable")
        parts = [np.arange(large), *np.array_split(others, of - 1)]
    else:
        parts = _by_dirichlet(labels, of, np.random.default_rng([seed, of]))
    rows = np.random.default_rng([seed, index]).permutation(parts[index])
    validation, training = np.split(rows, [len(rows) // 5])
    return (pixels[training], labels[training]), (pixels[validation], labels[validation])


def _by_dirichlet(labels: np.ndarray, of: int, random: np.random.Generator) -> list[np.ndarray]:
    while True:
        shares = random.dirichlet([DIRICHLET_ALPHA] * of, size=10)
        nodes = np.array([random.choice(of, p=shares[label]) for label in labels])
        parts = [np.flatnonzero(nodes == node) for node in range(of)]
        if min(len(part) for part in parts) >= MIN_ROWS:
            return parts


def new_model(seed: int) -> Model:
    random = np.random.default_rng(seed)
    return {
        "hidden.weight": random.normal(0, (2 / 64) ** 0.5, (64, HIDDEN)),
        "hidden.bias": np.zeros(HIDDEN),
        "output.weight": random.normal(0, (1 / HIDDEN) ** 0.5, (HIDDEN, 10)),
        "output.bias": np.zeros(10),
    }


def _forward(model: Model, pixels: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    hidden = np.maximum(0, pixels @ model["hidden.weight"] + model["hidden.bias"])
    logits = hidden @ model["output.weight"] + model["output.bias"]
    odds = np.exp(logits - logits.max(axis=1, keepdims=True))
    return hidden, odds / odds.sum(axis=1, keepdims=True)


def train_epoch(model: Model, rows: Rows, step_size: float, random: np.random.Generator) -> Model:
    pixels, labels = rows
    model = {name: tensor.copy() for name, tensor in model.items()}
    for batch in np.array_split(random.permutation(len(labels)), max(1, len(labels) // BATCH)):
        hidden, probabilities = _forward(model, pixels[batch])
        output_step = (probabilities - np.eye(10)[labels[batch]]) * step_size / len(batch)
        hidden_step = (output_step @ model["output.weight"].T) * (hidden > 0)
        model["output.weight"] -= hidden.T @ output_step
        model["output.bias"] -= output_step.sum(axis=0)
        model["hidden.weight"] -= pixels[batch].T @ hidden_step
        model["hidden.bias"] -= hidden_step.sum(axis=0)
    return model


def measure(model: Model, rows: Rows) -> tuple[float, float]:
    """The cross-entropy and the accuracy."""
    pixels, labels = rows
    _, probabilities = _forward(model, pixels)
    loss = -np.log(probabilities[np.arange(len(labels)), labels] + 1e-12).mean()
    return float(loss), float((probabilities.argmax(axis=1) == labels).mean())
