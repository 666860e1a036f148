"""Trains with two plain functions, for NumPy, JAX, scikit-learn and whatever else has arrays."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any

from .connection import is_in_pod
from .errors import log
from .metrics import evaluation_text
from .protocol import Start, Trained, Trainer, serve_trainer
from .script import ALONE, needs_restart, restart, script_session
from .tensors import Weights, as_float32

Train = Callable[[Weights, int], Weights | Trained]
Evaluate = Callable[[Weights], Mapping[str, float] | float]


def serve(weights: Mapping[str, Any], train: Train, evaluate: Evaluate, rounds: int | None = None) -> Weights:
    """Trains from `weights` until the validator ends the process.

    `train(weights, round)` returns the weights after one round, or a `Trained`. Rounds are counted from 1.
    `evaluate(weights)` returns a loss, or metrics such as `{"loss": 0.3, "accuracy": 0.9}`.

    Outside a training pod, this trains alone for `rounds` rounds, or for one, and returns the weights.
    """
    trainer = _Functions(_copy(as_float32(weights)), train, evaluate, rounds)
    if not is_in_pod():
        return _train_alone(trainer)
    first = script_session().start

    def make(start: Start) -> Trainer:
        if needs_restart(first, start):
            restart()
        return trainer

    serve_trainer(make)
    raise SystemExit(0)


@dataclass
class _Functions:
    weights: Weights
    train_round: Train
    measure: Evaluate
    rounds: int | None

    def first_weights(self) -> Weights:
        return self.weights

    def train(self, weights: Weights, round: int) -> Trained:
        result = self.train_round(weights, round)
        return result if isinstance(result, Trained) else Trained(result)

    def evaluate(self, weights: Weights, round: int) -> Any:
        return self.measure(weights)


def _train_alone(trainer: _Functions) -> Weights:
    log(ALONE)
    weights = trainer.weights
    for round in range(1, (trainer.rounds or 1) + 1):
        trained = trainer.train(_copy(weights), round)
        weights = as_float32(trained.weights)
        log(f"round {round}   {evaluation_text(trainer.evaluate(_copy(weights), round))}")
        if trained.finished:
            break
    return weights


def _copy(weights: Weights) -> Weights:
    """As in a pod, the functions get weights that they may change."""
    return {name: tensor.copy() for name, tensor in weights.items()}
