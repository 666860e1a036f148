"""Serves a validator with an object that trains and evaluates. Adapters for frameworks build on this."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any, Protocol, runtime_checkable

from .errors import log_error
from .noise import Secret, protect_opacus, warning_of_seeds
from .seeding import end_of_building
from .session import Session, Start, read_state
from .tensors import Weights

__all__ = ["Start", "Trained", "Trainer", "Weights", "serve_trainer"]


@dataclass
class Trained:
    """The result of a round. `rows` counts this validator's training rows, and `finished` ends its training.

    `metrics` are further figures of the training, which are shown with `train_` before their names.
    """

    weights: Weights
    rows: float | None = None
    loss: float | None = None
    finished: bool = False
    metrics: Mapping[str, float] | None = None


class Trainer(Protocol):
    """The weights that it gets are float32, and are its own to change. It may return floats of any width."""

    @property
    def rounds(self) -> int | None:
        """How many rounds the code asks for."""

    def first_weights(self) -> Weights:
        """Returns the weights from which the training begins. It is called once."""

    def train(self, weights: Weights, round: int) -> Trained:
        """Trains one round. Rounds are counted from 1."""

    def evaluate(self, weights: Weights, round: int) -> Mapping[str, float] | None:
        """Measures weights on this validator's rows, after `round` finished rounds."""


def serve_trainer(make: Callable[[Start], Trainer]) -> None:
    """Answers the validator's tasks, and returns when it says `stop`.

    `make` is called again if the settings change, for example when the fleet grows. An error of an evaluation is
    reported, and the run goes on. Any other error is reported, and then raises SystemExit(1).
    """
    serve_until_finish(make)


@runtime_checkable
class LastingTrainer(Trainer, Protocol):
    """A trainer that has a state to keep through restarts, and something to do after the last round."""

    @property
    def facts(self) -> Mapping[str, Any]:
        """Further fields of the result of `start`."""

    def state(self) -> Any:
        """Returns what state.py can encode, or None."""

    def restore(self, state: Any) -> None:
        """Goes back to a state. None stands for the one that it was made with."""

    def finish(self, weights: Weights, round: int) -> None:
        """Takes the result of the run."""


@runtime_checkable
class ScoringTrainer(Protocol):
    def score(self, weights: Weights) -> Weights:
        """Returns the result of the task `score`, for which its facts have asked."""


def serve_until_finish(make: Callable[[Start], Trainer]) -> None:
    """As `serve_trainer`. For a `LastingTrainer` it also returns after its `finish`, whose task stays open."""
    session = Session.current()
    protect_opacus()
    trainer = None
    try:
        session.begin()
        while not session.is_closed and session.task.do != "finish":
            trainer = make(session.start)
            _serve_until_change(session, trainer)
    except Exception as error:
        log_error(error)
        session.fail(error)
        raise SystemExit(1) from error
    if isinstance(trainer, LastingTrainer) and session.task.do == "finish":
        trainer.finish(session.task.weights, session.task.round)


def _serve_until_change(session: Session, trainer: Trainer) -> None:
    start = session.start
    secret = Secret()
    lasting = trainer if isinstance(trainer, LastingTrainer) else None
    facts = {} if lasting is None else {**lasting.facts, **session.offer_to_finish()}
    session.set_first_weights(trainer.first_weights(), trainer.rounds, facts)
    end_of_building()
    if lasting is not None:
        # An evaluation may need it, for example for a personal head.
        _restore(session, lasting, None)
    trained_round = None
    while not session.is_closed and session.start == start and session.task.do != "finish":
        task = session.task
        if task.do == "start":
            session.answer_start()
        elif task.do == "evaluate":
            session.answer_evaluate(partial(trainer.evaluate, task.weights, task.round))
        elif task.do == "score" and isinstance(trainer, ScoringTrainer):
            session.answer_score(partial(trainer.score, task.weights))
        else:
            if lasting is not None and (trained_round is None or task.round <= trained_round):
                _restore(session, lasting, task.round)
            trained_round = task.round
            secret.reseed_all()
            _train(session, trainer)


def _restore(session: Session, trainer: LastingTrainer, before: int | None) -> None:
    trainer.restore(read_state(session.kept_state(before)))


def _train(session: Session, trainer: Trainer) -> None:
    with warning_of_seeds():
        trained = trainer.train(session.task.weights, session.task.round)
    if isinstance(trainer, LastingTrainer):
        session.keep_state(trainer.state)
    session.answer_train(trained.weights, trained.rows, trained.loss, trained.finished, metrics=trained.metrics)
