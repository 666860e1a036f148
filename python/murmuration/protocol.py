"""Serves a validator with an object that trains and evaluates. Adapters for frameworks build on this."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Protocol

from .errors import log_error
from .noise import Secret, protect_opacus, warning_of_seeds
from .session import Session, Start
from .tensors import Weights

__all__ = ["Start", "Trained", "Trainer", "Weights", "serve_trainer"]


@dataclass
class Trained:
    """The result of a round. `rows` counts this validator's training rows, and `finished` ends its training."""

    weights: Weights
    rows: int | None = None
    loss: float | None = None
    finished: bool = False


class Trainer(Protocol):
    """The weights that it gets are float32, and are its own to change. It may return floats of any width."""

    @property
    def rounds(self) -> int | None:
        """How many rounds the code asks for."""

    def first_weights(self) -> Weights:
        """Returns the weights from which the training begins. It is called once."""

    def train(self, weights: Weights, round: int) -> Trained:
        """Trains one round. Rounds are counted from 1."""

    def evaluate(self, weights: Weights, round: int) -> Mapping[str, float]:
        """Measures weights on this validator's rows, after `round` finished rounds."""


def serve_trainer(make: Callable[[Start], Trainer]) -> None:
    """Answers the validator's tasks, and returns when it says `stop`.

    `make` is called again if the settings change, for example when the fleet grows. An error of an evaluation is
    reported, and the run goes on. Any other error is reported, and then raises SystemExit(1).
    """
    session = Session.current()
    protect_opacus()
    try:
        session.begin()
        while not session.is_closed:
            _serve_until_change(session, make(session.start))
    except Exception as error:
        log_error(error)
        session.fail(error)
        raise SystemExit(1) from error


def _serve_until_change(session: Session, trainer: Trainer) -> None:
    start = session.start
    secret = Secret()
    session.set_first_weights(trainer.first_weights(), trainer.rounds)
    while not session.is_closed and session.start == start:
        task = session.task
        if task.do == "start":
            session.answer_start()
        elif task.do == "evaluate":
            session.answer_evaluate(partial(trainer.evaluate, task.weights, task.round))
        else:
            secret.reseed_all()
            _train(session, trainer)


def _train(session: Session, trainer: Trainer) -> None:
    with warning_of_seeds():
        trained = trainer.train(session.task.weights, session.task.round)
    session.answer_train(trained.weights, trained.rows, trained.loss, trained.finished)
