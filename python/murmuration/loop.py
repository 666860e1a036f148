"""Divides a training loop that the user's code drives into rounds, and answers the validator between them."""

import multiprocessing
from collections.abc import Callable, Mapping
from functools import partial
from typing import Any, Protocol

from .connection import is_in_pod
from .errors import CodeError, describe, log, log_error
from .metrics import evaluation_text
from .noise import Secret, protect_opacus
from .ranks import Ranks, ranks_of_process
from .script import ALONE, needs_restart, restart, script_session, settings
from .session import Session, Start, Task
from .tensors import Weights

Answer = Callable[[Session], None]


class LoopModel(Protocol):
    """What a loop needs of a framework's model."""

    @property
    def shapes(self) -> Mapping[str, tuple[int, ...]]:
        """The tensors that are exchanged."""

    def frozen_digest(self) -> str | None:
        """Returns the SHA-256 digest of the parameters that are not trained, if there are any."""

    def weights(self) -> Weights:
        """Returns the tensors that are exchanged. They may share their memory with the model."""

    def set_weights(self, weights: Weights) -> None:
        """Copies tensors into the model."""

    def evaluate(self) -> Any:
        """Returns the metrics of the present weights, and changes nothing that the training depends on."""


class Loop:
    """Making it waits for the first round. When the validator says `stop`, a method raises SystemExit(0)."""

    joined: "Loop | None" = None
    """The loop of this process, if it has joined a validator."""

    def __init__(
        self, model: LoopModel, rounds: int | None, rows: int | None = None, max_steps: int | None = None
    ) -> None:
        """`max_steps` is the length of the loop. If it is known, a restarted pod trains only the steps that remain."""
        if Loop.joined is not None:
            raise CodeError("The script has already joined the training. Join once, with the whole model.")
        if is_in_pod() and multiprocessing.current_process().name != "MainProcess":
            raise CodeError(
                'A child process cannot join the training. Join under `if __name__ == "__main__":`. '
                "For several GPUs, use murmur train --processes instead of starting processes yourself."
            )
        self._model = model
        self._rounds = rounds
        self._max_steps = max_steps
        self._steps = 0
        self._has_validator = is_in_pod()
        self._is_training_alone = not self._has_validator
        self._ranks = ranks_of_process() if self._has_validator else Ranks()
        self.start = settings()
        self.round = 1
        self.rows = rows
        self._secret = self._ranks.share(Secret())
        self._has_reseeded = False
        if not self._has_validator:
            log(ALONE)
            return
        Loop.joined = self
        protect_opacus()

        def begin(session: Session) -> None:
            session.set_first_weights(model.weights(), rounds, model.frozen_digest())
            session.answer_start()

        self._wait_for_round(begin)
        if self.round > 1:
            log(f"The training goes on with round {self.round}. The loop begins again, with a new optimizer.")
        self._finish_at_max_steps()

    @property
    def steps(self) -> int:
        """The number of steps since the first round, including those that this process has missed."""
        return (self.round - 1) * self.start.local_steps + self._steps

    def reseed(self) -> None:
        """Makes secret what is drawn from now on. Call it in each step, since the code may set seeds in its loop."""
        if not self._has_validator:
            return
        if self._has_reseeded:
            self._secret.reseed()
        else:
            self._secret.reseed_all()
        self._has_reseeded = True

    def step(self) -> None:
        """Counts a step of the optimizer. After the last one of a round, it waits for the next round."""
        self._steps += 1
        self._finish_at_max_steps()
        if self._steps < self.start.local_steps:
            return
        self._steps = 0
        if self._has_validator:
            self._wait_for_round(partial(self._send_trained, finished=False))
            self._finish_at_max_steps()
        elif self.round == self._rounds:
            self.finish()
            log(f"The script has asked for {self._rounds} rounds, so it ends here, as it would in a training pod.")
            raise SystemExit(0)
        else:
            self.round += 1

    def finish(self) -> None:
        """Sends the steps since the last round, and then answers the validator until it says `stop`."""
        if self._is_training_alone:
            self._is_training_alone = False
            self._show_evaluation()
        # A validator that has restarted may ask for a round again. It gets its weights back unchanged.
        while Loop.joined is self:
            self._wait_for_round(partial(self._send_trained, finished=True))

    def _finish_at_max_steps(self) -> None:
        if self._has_validator and self._max_steps is not None and self.steps >= self._max_steps:
            log(f"All {self._max_steps} steps of the loop are trained.")
            self.finish()

    def _show_evaluation(self) -> None:
        """An error is only logged, since the script may go on to save what it has trained."""
        try:
            log(evaluation_text(self._model.evaluate()))
        except Exception as error:
            log_error(error)

    def _send_trained(self, session: Session, finished: bool) -> None:
        session.answer_train(self._model.weights(), self.rows, finished=finished)

    def _wait_for_round(self, answer: Answer) -> None:
        while True:
            task = self._next_task(answer)
            if task.do == "start":
                answer = Session.answer_start
                continue
            self._model.set_weights(self._ranks.share_weights(task.weights, self._model.shapes))
            # The model has the weights now, so this copy need not last through the round.
            task.weights = {}
            if task.do == "train":
                self.round = task.round
                return
            answer = self._evaluate()

    def _next_task(self, answer: Answer) -> Task:
        """Delivers the answer on the first rank. All ranks get the next task, or end together."""
        task = Task("stop")
        shared: tuple[Task, Start] | None = None
        if self._ranks.is_first:
            session = script_session()
            try:
                answer(session)
                self._restart_if_changed(session)
                task = session.task
                shared = (Task(task.do, task.round), session.start)
            except Exception as error:
                log_error(error)
                session.fail(error)
        shared = self._ranks.share(shared)
        if shared is None or shared[0].do == "stop":
            # A `finally` block may still call `finish`, which must not begin a new session.
            Loop.joined = None
            self._has_validator = False
            raise SystemExit(1 if shared is None else 0)
        self.start = shared[1]
        return task if self._ranks.is_first else shared[0]

    def _restart_if_changed(self, session: Session) -> None:
        if not needs_restart(self.start, session.start):
            return
        if self._ranks.is_alone:
            restart()
        raise CodeError("The partition, the seed or the config has changed. The ranks end, and will be started again.")

    def _evaluate(self) -> Answer:
        """All ranks evaluate, since the code may use collectives. The metrics are those of the first rank."""
        metrics: Any = None
        failure: str | None = None
        try:
            metrics = self._model.evaluate()
        except Exception as error:
            log_error(error)
            failure = describe(error)
        failures = [text for text in self._ranks.gather(failure) if text is not None]
        if failures:
            return lambda session: session.answer_error(failures[0])
        return lambda session: session.answer_evaluate(lambda: metrics)
