"""Trains with two plain functions, for NumPy, JAX, scikit-learn and whatever else has arrays."""

import copy
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any

from .connection import is_in_pod
from .errors import log
from .judging import Validation
from .metrics import evaluation_text
from .protocol import Start, Trained, Trainer, serve_until_finish
from .pulled import SERVED, misfit
from .script import ALONE, needs_restart, restart, script_session
from .serving import Batch, call_with, check_predict, is_serving, serve_requests
from .tensors import Weights, as_float32, bfloat16_in, first_difference, shapes_of

Train = Callable[[Weights, int], Weights | Trained]
Evaluate = Callable[[Weights], Mapping[str, float] | float | None]


def serve(
    weights: Mapping[str, Any],
    train: Train,
    evaluate: Evaluate,
    rounds: int | None = None,
    state: dict[str, Any] | None = None,
    predict: Callable[..., Any] | None = None,
    validation: tuple[Any, Any] | None = None,
) -> Weights:
    """Trains from `weights`, and returns the best ones after the last round.

    `train(weights, round)` returns the weights after one round, or a `Trained`. Rounds are counted from 1.
    `evaluate(weights)` returns a loss, or metrics such as `{"loss": 0.3, "accuracy": 0.9}`.
    `state` is a dict of arrays and numbers that `train` changes, such as a momentum. A replaced pod gets it back.
    `predict(weights, inputs)` returns the outputs for a batch. With it, the Model answers requests.
    `validation` has inputs for it and their classes, on which this site judges the changes of other owners.

    Outside a training pod, this trains alone for `rounds` rounds, or for one, and returns the weights.
    """
    trainer = _Functions(_copy(as_float32(weights)), train, evaluate, rounds, state)
    trainer.facts = {**check_predict(predict), "bfloat16": bfloat16_in(weights)}
    if predict is not None and is_serving():
        serve_requests(_Predictor(trainer.weights, predict))
    if validation is not None:
        trainer.judge_on(Validation(validation, predict), predict)
    if not is_in_pod():
        return _train_alone(trainer)
    first = script_session().start

    def make(start: Start) -> Trainer:
        if needs_restart(first, start):
            restart()
        return trainer

    serve_until_finish(make)
    if trainer.result is None:
        raise SystemExit(0)
    return trainer.result


class _Functions:
    def __init__(
        self, weights: Weights, train: Train, measure: Evaluate, rounds: int | None, state: dict[str, Any] | None
    ) -> None:
        self.weights = weights
        self.train_round = train
        self.measure = measure
        self.rounds = rounds
        self.facts: Mapping[str, Any] = {}
        self.result: Weights | None = None
        self._state = state
        self._first_state = copy.deepcopy(state)

    def judge_on(self, rows: Validation, predict: Any) -> None:
        self.facts = {**self.facts, "scores": True}
        self.score = lambda weights: rows.result_of(call_with(partial(predict, weights), rows.inputs))

    def state(self) -> Any:
        return self._state

    def restore(self, state: Any) -> None:
        if self._state is not None:
            self._state.clear()
            self._state.update(copy.deepcopy(self._first_state or {}) if state is None else state)

    def finish(self, weights: Weights, round: int) -> None:
        self.result = weights

    def first_weights(self) -> Weights:
        return self.weights

    def train(self, weights: Weights, round: int) -> Trained:
        result = self.train_round(weights, round)
        return result if isinstance(result, Trained) else Trained(result)

    def evaluate(self, weights: Weights, round: int) -> Any:
        return self.measure(weights)


class _Predictor:
    def __init__(self, first: Weights, predict: Callable[..., Any]) -> None:
        self._weights = first
        self._predict = predict

    def check(self, weights: Weights, own: list[str], frozen: str | None) -> None:
        if difference := first_difference(shapes_of(self._weights), weights):
            raise misfit(SERVED, difference)

    def use(self, weights: Weights) -> None:
        self._weights = _copy(weights)
        # What one batch changed would change the answers to all later ones.
        for tensor in self._weights.values():
            tensor.flags.writeable = False

    def predict(self, inputs: Batch) -> Any:
        return call_with(partial(self._predict, self._weights), inputs)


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
