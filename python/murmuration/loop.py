"""Divides a training loop that the user's code drives into rounds, and answers the validator between them."""

import math
import multiprocessing
import os
import time
from collections.abc import Callable
from functools import partial
from typing import Any, NoReturn

from .connection import is_in_pod
from .errors import CodeError, describe, log, log_error, warn
from .loop_model import LoopModel, Optimizing
from .merging import as_pulled
from .metrics import evaluation_result, evaluation_text, figure_in
from .noise import Secret, protect_opacus
from .proof import Printed, prove
from .pulled import save_local
from .ranks import Ranks, ranks_of_process
from .resume import BEGINS_ANEW, REPEATS_EPOCHS, Resume
from .script import ALONE, CHANGED, needs_restart, restart, script_session, settings
from .seeding import end_of_building
from .session import Session, Start, Task, read_state
from .tensors import Weights

Answer = Callable[[Session], None]

COUNTS_ROUNDS = "MURMURATION_COUNTS_ROUNDS"
"""Set for a script that is started only to learn its tensors and rounds. It then joins when its loop begins."""

_REPLACED = (
    "The script has replaced its weights after its last step, for example with its own best ones. They were not sent, "
    "since they would undo later rounds. The validators choose the best version themselves."
)

_MAKE_BOTH = "Make both optimizers before the loop, and choose in each epoch: `second if epoch >= 2 else first`."


class Loop:
    """Making it waits for the first round. When the validator says `stop`, a method raises SystemExit(0).

    A round is `local_steps` steps, or `local_epochs` epochs if that is set before the first step. With
    `learning.privacy`, it is the steps that come with its task.
    """

    joined: "Loop | None" = None
    """The loop of this process, if it has joined a validator."""

    def __init__(
        self,
        model: LoopModel,
        optimizing: Optimizing,
        rounds: int | None,
        rows: int | None = None,
        max_steps: int | None = None,
        score: Callable[[], Weights] | None = None,
    ) -> None:
        """`max_steps` is the length of the loop. If it is known, a restarted pod trains only the steps that remain.

        `score` gives the result of the task `score` for the present weights.
        """
        if Loop.joined is not None:
            raise CodeError("The script has already joined the training. Join once, with the whole model.")
        if is_in_pod() and multiprocessing.current_process().name != "MainProcess":
            raise CodeError(
                'A child process cannot join the training. Join under `if __name__ == "__main__":`. '
                "For several GPUs, use murmur train --processes instead of starting processes yourself."
            )
        self._model = model
        self._optimizing = optimizing
        self._rounds = rounds
        self._score = score
        self.max_steps = max_steps
        self.local_epochs: int | None = None
        self._steps = 0
        """Those of the present round."""
        self._position = 0
        """The steps that the loop has made, also in earlier processes."""
        self._replayed: int | None = None
        self._missed_steps = 0
        self._last_steps = 0
        self._seconds = 0.0
        self._has_validator = is_in_pod()
        self._is_training_alone = not self._has_validator
        self._ranks = ranks_of_process() if self._has_validator else Ranks()
        self.start = settings()
        self.round = 1
        self._leased_steps: int | None = None
        self.rows = rows
        self._secret = self._ranks.share(Secret())
        self._has_reseeded = False
        self._result: Weights | None = None
        self._resume: Resume | None = None
        self._may_repeat_epochs = False
        self._began = time.monotonic()
        self._joins_later = self._has_validator and rounds is None and COUNTS_ROUNDS in os.environ
        if not self._has_validator:
            log(ALONE)
            return
        Loop.joined = self
        end_of_building()
        protect_opacus()
        if not self._joins_later:
            self._join()

    @property
    def steps(self) -> int:
        """The number of steps since the first round, including those that this process has missed."""
        if self._leased_steps is not None:
            return self._position if self._resume is None else int(self._resume.state["position"])
        if self.local_epochs is None:
            return (self.round - 1) * self.start.local_steps + self._steps
        return self._position + self._missed_steps

    @property
    def is_over(self) -> bool:
        """Whether the run has ended, and the model has its result."""
        return self._result is not None

    @property
    def first_epoch(self) -> int:
        """That of the present round, counted from 0."""
        return (self.round - 1) * (self.local_epochs or 1)

    def count_epochs(self, local_epochs: int, epochs: float | None = None) -> None:
        """Makes each round so many epochs. `epochs` is the length of the loop, if that is known."""
        if int(local_epochs) != local_epochs or local_epochs < 1:
            raise CodeError(f"A round cannot have {local_epochs!r} epochs. Give a whole number of at least 1.")
        has_stepped = self._position > 0 or (self._resume is not None and self._resume.is_replaying)
        if self.local_epochs != local_epochs and (has_stepped or self.local_epochs is not None):
            raise CodeError("The length of a round cannot change. Put all training into loops over run.epochs.")
        if self.local_epochs is None and self.start.local_steps != Start.local_steps:
            warn("--local-steps (learning.localSteps) has no effect, since the rounds of this script are epochs.")
        self.local_epochs = local_epochs
        self._join_late(epochs and epochs / local_epochs)

    def resume(self) -> None:
        """Goes on with the state of the last process, if there was one. The caller moves the loop to its place."""
        self._join_late(self.max_steps and self.max_steps / self.start.local_steps)
        resume, self._resume = self._resume, None
        if resume is None:
            return
        if resume.is_replaying:
            self._set_round_weights({**resume.weights, **resume.state["local"]})
        self._may_repeat_epochs = (
            self._ranks.is_alone and resume.has_time_to_replay and REPEATS_EPOCHS not in os.environ
        )
        self._position, self._seconds = resume.state["position"], resume.state["seconds"]
        self._last_steps, self._missed_steps = resume.state["last_steps"], resume.state["missed_steps"]
        try:
            self._optimizing.restore(resume.state["optimizing"])
        except Exception as error:
            log_error(error)
            warn(f"A replaced pod has begun with a new optimizer, since its state did not fit: {describe(error)}")
        self._skip(self.round - 1 - resume.state["round"])
        self._began = time.monotonic()

    def repeats_epoch(self) -> bool:
        """Tells whether an epoch that is done must run again. Its steps do not count, and `resume` discards them."""
        resume = self._resume
        if resume is None or REPEATS_EPOCHS not in os.environ or not resume.has_time_to_replay:
            return False
        resume.is_replaying = True
        return True

    def miss_optimizer(self) -> None:
        """Acts on a first step after a restart that is not by the optimizer which the last process ended with."""
        why = "A replaced pod lacks its optimizer, since it has skipped the line that makes it"
        if self.local_epochs is None:
            warn(f"{why}. It has gone on with an earlier one. {_MAKE_BOTH}")
        elif self._may_repeat_epochs:
            self._restart(f"{why}. It must repeat its earlier epochs", **{REPEATS_EPOCHS: "1"})
        else:
            raise CodeError(f"{why}. {_MAKE_BOTH}")

    def before_step(self, may_replay: bool) -> None:
        """For a loop that only its script can move. After a restart, it repeats its steps up to its place."""
        self._join_late(None)
        if self.is_over:
            log("The run is over, so the script ends here. With run.epochs, it would go on after its loop.")
            raise SystemExit(0)
        resume = self._resume
        if resume is not None and not resume.is_replaying:
            may_replay = may_replay and self._ranks.share(resume.is_worth_replaying())
            if may_replay:
                resume.begin_replay()
            else:
                self.resume()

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
        if self._resume is not None and self._resume.is_replaying:
            if self.local_epochs is None and self._resume.replay_step():
                self.resume()
                self._replayed = self._position
            return
        if self.is_over:
            return
        self._steps += 1
        self._position += 1
        if self.local_epochs is not None:
            return
        self.finish_at_max_steps()
        if self._steps >= (self._leased_steps or self.start.local_steps) and not self.is_over:
            self._end_round()
            self.finish_at_max_steps()

    def end_epoch(self, epoch: int) -> bool:
        """After the last epoch of a round, it waits for the next round, and returns True. Epochs count from 0."""
        if self.local_epochs is None or self.is_over or epoch + 1 < self.first_epoch + self.local_epochs:
            return False
        self._end_round()
        return True

    def finish(self, has_trained: bool = False) -> None:
        """Sends the steps since the last round, and answers the validator until the model has the result of the run.

        `has_trained` says that there is something to send even without steps.
        """
        self._join_late(None)
        if self._is_training_alone:
            self._is_training_alone = False
            self._show_evaluation()
        is_replaying = self._resume is not None and self._resume.is_replaying
        wants_more = self._position == self._replayed and (self.start.rounds or 0) >= self.round
        if Loop.joined is self and not self.is_over and (is_replaying or wants_more):
            self._restart("The loop has no steps left for the rounds to come", **{BEGINS_ANEW: "1"})
        if Loop.joined is self and not self.is_over:
            is_trained = self._optimizing.are_weights_trained(counts_steps=self.local_epochs is None)
            if not is_trained:
                warn(_REPLACED)
            self._exchange(finished=True, idle=not (is_trained and (self._steps > 0 or has_trained)))
        # A validator that has restarted may ask for a round again. It gets its weights back unchanged.
        while Loop.joined is self and not self.is_over:
            self._exchange(finished=True, idle=True)
        if self._result is not None:
            self._model.set_weights(self._result)

    def finish_at_max_steps(self) -> None:
        if self._has_validator and not self.is_over and self.max_steps is not None and self.steps >= self.max_steps:
            log(f"All {self.max_steps} steps of the loop are trained.")
            self.finish()

    def _join_late(self, rounds: float | None) -> None:
        if self._joins_later:
            self._joins_later = False
            self._rounds = math.ceil(rounds) if rounds is not None and rounds > 0 else None
            self._join()

    def _join(self) -> None:
        model = self._model

        def begin(session: Session) -> None:
            facts = {**model.facts(), **session.offer_to_finish(), **({"hasLocal": True} if has_local else {})}
            facts |= {} if self._score is None else {"scores": True}
            session.set_first_weights(model.weights(), self._rounds, facts)
            session.answer_start()

        first_local = {name: tensor.copy() for name, tensor in model.local_weights().items()}
        has_local = bool(first_local)
        # Evaluations come before the first round, and need the local tensors.
        if has_local and (newest := self._kept_state(None)) is not None:
            model.set_weights(newest["local"])
        self._wait_for_round(begin)
        if self.is_over:
            return
        state = self._kept_state(self.round) if self.round > 1 else None
        self._set_round_weights(first_local if state is None else state["local"])
        if state is not None and BEGINS_ANEW not in os.environ:
            timeout = self._ranks.share(script_session().timeout if self._ranks.is_first else 0)
            self._resume = Resume(state, model.weights(), timeout)
            log(f"The training goes on with round {self.round}, and with the state after round {state['round']}.")
        elif self.round > 1:
            log(f"The training goes on with round {self.round}. The loop begins again, with a new optimizer.")

    def _kept_state(self, before: int | None) -> Any:
        return read_state(self._ranks.share(script_session().kept_state(before) if self._ranks.is_first else None))

    def _end_round(self) -> None:
        if self._has_validator:
            before = self.round
            self._exchange(finished=False, idle=False)
            if self.is_over or self.local_epochs is None:
                return
            if self.round <= before:
                self._restart(f"The validator goes back to round {self.round}")
            self._skip(self.round - before - 1)
        elif self.round == self._rounds:
            self.finish()
            log(f"The script has asked for {self._rounds} rounds, so it ends here, as it would in a training pod.")
            if self.local_epochs is None:
                raise SystemExit(0)
            self._result = {}
        else:
            self._steps = 0
            self.round += 1

    def _skip(self, rounds: int) -> None:
        """A loop of steps cannot skip any, so its schedules must not either."""
        if rounds > 0 and self.local_epochs is not None:
            self._missed_steps += rounds * self._last_steps
            self._optimizing.skip(rounds)

    def _exchange(self, finished: bool, idle: bool) -> None:
        self._last_steps, self._steps = self._steps, 0
        self._seconds += time.monotonic() - self._began
        self._optimizing.exchanging()
        self._wait_for_round(partial(self._send_trained, finished=finished, idle=idle))
        self._optimizing.exchanged()

    def _set_round_weights(self, weights: Weights) -> None:
        self._model.set_weights(weights)
        self._optimizing.exchanged()

    def _show_evaluation(self) -> None:
        """An error is only logged, since the script may go on to save what it has trained."""
        try:
            log(evaluation_text(self._model.evaluate()))
        except Exception as error:
            log_error(error)

    def _send_trained(self, session: Session, finished: bool, idle: bool) -> None:
        if not idle:
            session.keep_state(self._state)
        session.answer_train(self._model.weights(), self.rows, finished=finished, idle=idle)

    def _state(self) -> dict[str, Any]:
        return {
            **{"round": self.round, "position": self._position, "seconds": self._seconds},
            **{"last_steps": self._last_steps, "missed_steps": self._missed_steps},
            **{"local": self._model.local_weights(), "optimizing": self._optimizing.state()},
        }

    def _wait_for_round(self, answer: Answer) -> None:
        while True:
            task = self._next_task(answer)
            if task.do == "start":
                answer = Session.answer_start
                continue
            weights = self._ranks.share_weights(task.weights, self._model.shapes)
            self._model.set_weights(weights)
            if task.do == "finish":
                self._result = weights
                self._prove(task.printed, weights)
                return
            # The model has the weights now, so this copy need not last through the round.
            task.weights = weights = {}
            if task.do == "train":
                self.round, self._leased_steps = task.round, task.steps
                self._began = time.monotonic()
                return
            answer = self._scored() if task.do == "score" else self._evaluate()

    def _prove(self, printed: Printed | None, weights: Weights) -> None:
        """Saves what the pulled file lacks of this site, and tells the validator if that is still not enough."""
        model, pulled = self._model, as_pulled(weights)
        local = {name: tensor.copy() for name, tensor in model.local_weights().items()}
        files = {**pulled, **local, **model.own_constants()}

        def figure_of(reported: Any) -> float | None:
            result = evaluation_result(reported, self.start.loss, self.start.best_metric)
            return self._ranks.share(figure_in(result, self.start.best_metric))

        mismatch = None if printed is None else prove(model, files, printed, figure_of)
        if self._ranks.is_first:
            save_local(local, model.own_constants(), pulled)
            script_session().mismatch = mismatch

    def _next_task(self, answer: Answer) -> Task:
        """Delivers the answer on the first rank. All ranks get the next task, or end together."""
        task = Task("stop")
        shared: tuple[Task, Start] | None = None
        if self._ranks.is_first:
            session = script_session()
            try:
                answer(session)
                if needs_restart(self.start, session.start):
                    self._restart(CHANGED)
                task = session.task
                shared = (Task(task.do, task.round, steps=task.steps, printed=task.printed), session.start)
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

    def _restart(self, why: str, **variables: str) -> NoReturn:
        if self._ranks.is_alone:
            restart(why, **variables)
        raise CodeError(f"{why}. The ranks end, and will be started again.")

    def _scored(self) -> Answer:
        """All ranks predict, as in an evaluation."""
        assert self._score is not None, "only code that has asked for it gets this task"
        try:
            scores = self._score()
        except Exception as error:
            log_error(error)
            failure = describe(error)
            return lambda session: session.answer_error(failure)
        return lambda session: session.answer_score(lambda: scores)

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
