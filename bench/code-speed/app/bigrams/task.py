"""A language in which each token has a few successors, and a table of logits that learns them."""

from functools import cache

import numpy as np

SUCCESSORS = 8
BATCH = 64

Rows = tuple[np.ndarray, np.ndarray]


@cache
def _language(seed: int, tokens: int) -> tuple[np.ndarray, np.ndarray]:
    """The successors of each token, and their probabilities."""
    random = np.random.default_rng([seed, tokens])
    return random.integers(tokens, size=(tokens, SUCCESSORS)), random.dirichlet([1] * SUCCESSORS, size=tokens)


def draw_rows(seed: int, tokens: int, firsts: np.ndarray, count: int, random: np.random.Generator) -> Rows:
    """Pairs of one of the tokens `firsts` and its successor."""
    successors, probabilities = _language(seed, tokens)
    first = random.choice(firsts, count)
    passed = probabilities[first].cumsum(axis=1)[:, :-1] < random.random((count, 1))
    return first, successors[first, passed.sum(axis=1)]


def new_table(tokens: int) -> np.ndarray:
    return np.zeros((tokens, tokens), np.float32)


def _softmax(logits: np.ndarray) -> np.ndarray:
    odds = np.exp(logits - logits.max(axis=1, keepdims=True))
    return odds / odds.sum(axis=1, keepdims=True)


def train(table: np.ndarray, rows: Rows, step_size: float) -> np.ndarray:
    table = table.copy()
    for start in range(0, len(rows[0]), BATCH):
        first, second = (column[start : start + BATCH] for column in rows)
        gradient = _softmax(table[first])
        gradient[np.arange(len(first)), second] -= 1
        for token, row in zip(first, step_size * gradient, strict=True):
            table[token] -= row
    return table


def loss_on(table: np.ndarray, rows: Rows) -> float:
    first, second = rows
    return float(-np.log(_softmax(table[first])[np.arange(len(first)), second] + 1e-12).mean())


def true_loss(table: np.ndarray, seed: int) -> float:
    """The cross-entropy on the whole language, as endless test rows would measure it."""
    successors, probabilities = _language(seed, len(table))
    predicted = np.take_along_axis(_softmax(table), successors, axis=1)
    return float(-(probabilities * np.log(predicted + 1e-12)).sum(axis=1).mean())
