"""Keeps track of the task in hand, and answers what needs none of the user's code."""

import math
import zlib
from collections.abc import Callable, Generator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Literal

import numpy as np

from .connection import Connection, RefusedError
from .dependence import Dependence, Result
from .devices import uses_gpu
from .errors import CodeError, describe, log, log_error, take_warnings, warn
from .memory import keep_freed_memory
from .metrics import evaluation_result, few_of, figure_in, finite_or_none
from .output_folder import OutputFolder
from .proof import Printed
from .state import decode_state, encode_state
from .storage import Storage
from .tensors import Weights, as_float32, decode, encode, first_difference, shapes_of

# Even with letters that JSON escapes, so many fit into a result.
_WARNINGS_IN_RESULT = 2
# Such as in 0.8 * len(dataset).
_ROUNDING_OF_ROWS = 0.01

Message = tuple[dict[str, Any], Sequence[memoryview]]


@dataclass(frozen=True)
class Start:
    """The settings of a run. This validator is number `index` of `of`, counted from 0."""

    seed: int = 0
    index: int = 0
    of: int = 1
    local_steps: int = 50
    config: Mapping[str, str] = field(default_factory=dict)
    rounds: int | None = None
    loss: str | None = None
    ignore_strategy: bool = False
    node_config: Mapping[str, str] = field(default_factory=dict)
    best_metric: str | None = None
    secure_sum: bool = False
    privacy: Mapping[str, float] | None = None
    serving: bool = False
    """Whether the script runs only to answer requests. It needs its model then, but no rows."""


@dataclass
class Task:
    """What the validator asks for. `weights` are empty for `start` and `stop`."""

    do: Literal["start", "train", "evaluate", "score", "finish", "stop"]
    round: int = 0
    weights: Weights = field(default_factory=dict)
    steps: int | None = None
    """With `learning.privacy`: those that are leased for this training."""
    printed: Printed | None = None
    """With `finish`, if the evaluation has a figure."""


class Session:
    """Each `answer_` method delivers the result of `task`, and replaces `task` and `start` with what follows."""

    latest: "Session | None" = None
    """The most recent session of this process. A second one would replace it at the validator."""

    def __init__(self) -> None:
        self._connection = Connection()
        self._id: object = None
        self.max_weights = math.inf
        self.mismatch: str | None = None
        """Why the pulled file does not give the printed figures."""
        self._weight_count = 0
        self._shapes: dict[str, tuple[int, ...]] = {}
        self._first: Message | None = None
        # These need a validator of release 0.6.0 or later.
        self._storage: Storage | None = None
        self._outputs: OutputFolder | None = None
        self._dependence = Dependence(self._figure_of)
        self._evaluation: Generator[Weights, Result, Result] | None = None
        self._bfloat16: frozenset[str] = frozenset()
        # What the present round has begun from or its task's id, and the same with the result of the last one.
        self._begun_from: object = None
        self._trained: tuple[object, Message] | None = None
        self.start = Start()
        self.task = Task("start")
        self.timeout = math.inf
        """The seconds that a task may take."""
        self.is_closed = False
        Session.latest = self

    @classmethod
    def current(cls) -> "Session":
        """Returns the open session, or a new one that has not sent anything."""
        return cls.latest if cls.latest is not None and not cls.latest.is_closed else cls()

    def begin(self) -> None:
        """Waits for the first task, unless it has arrived."""
        if self._id is None:
            self._exchange({})

    def set_first_weights(
        self, weights: Mapping[str, Any], rounds: int | None, facts: Mapping[str, Any] | None = None
    ) -> None:
        """Keeps a copy of the first weights, since `start` comes again whenever the validator has restarted.

        `facts` are further fields of its result. Among them, `bfloat16` names the tensors that are sent in that type.
        """
        if rounds is not None and (int(rounds) != rounds or rounds < 1):
            raise CodeError(f"The code asks for {rounds!r} rounds. Ask for a whole number of at least 1.")
        converted = as_float32(weights)
        self._weight_count = sum(tensor.size for tensor in converted.values())
        self._shapes = shapes_of(converted)
        fields: dict[str, Any] = {"rounds": None if rounds is None else int(rounds), **(facts or {})}
        self._bfloat16 = frozenset(fields.pop("bfloat16", ()))
        self._trained = None
        self._first = (_without_none(fields), _body_of(converted, self._bfloat16))
        self._copy_first_if_they_fit()

    def offer_to_finish(self) -> dict[str, Any]:
        """Returns the fact with which code asks for the task `finish`. Earlier releases do not have it."""
        return {} if self._storage is None else {"finishes": True}

    def answer_start(self) -> None:
        """Sends the first weights. If they are too many, it sends their number, and the validator names the fix."""
        fields, body = self._copy_first_if_they_fit() or ({"weights": self._weight_count}, ())
        self._exchange({**fields, **self._warnings()}, body)

    def answer_train(
        self,
        weights: Mapping[str, Any],
        rows: float | None = None,
        loss: float | None = None,
        finished: bool = False,
        idle: bool = False,
        metrics: Mapping[str, Any] | None = None,
    ) -> None:
        """Sends the trained weights, after the output files. They are `idle` if nothing was trained."""
        converted = as_float32(weights)
        if difference := first_difference(self._shapes, converted):
            raise CodeError(f"Training must return the tensors of the first weights, but {difference}.")
        if self.start.privacy is not None:
            rows = None
        result = _without_none({"rows": None if rows is None else _whole_rows(rows)})
        result |= {"finished": True} if finished else {}
        if loss is not None:
            result["loss"] = finite_or_none(loss)
        body = _body_of(converted, self._bfloat16)
        if self._outputs is not None:
            self._outputs.send()
            result |= _without_none({"idle": idle or None, "usesGpu": uses_gpu(), "metrics": few_of(metrics)})
            self._trained = None
            self._trained = (self._begun_from, (result, _copied(body)))
        self._exchange({**result, **self._warnings()}, body)

    def answer_evaluate(self, evaluate: Callable[[], Any]) -> None:
        """Sends what `evaluate` returns. If it raises, the validator abstains this once, and the run goes on."""
        start = self.start
        try:
            result = evaluation_result(evaluate(), start.loss, start.best_metric)
        except Exception as error:
            log_error(error)
            result = {"error": describe(error)}
        self._answer_evaluation(result)

    def answer_score(self, score: Callable[[], Weights]) -> None:
        """Sends what `Validation.result_of` returns. If it raises, this site judges nobody in this round."""
        try:
            body = encode(as_float32(score()))
        except Exception as error:
            log_error(error)
            self._exchange({"error": describe(error)})
        else:
            self._exchange({}, body)

    def answer_error(self, line: str) -> None:
        """Says that this evaluation has failed, and goes on."""
        self._answer_evaluation({"error": line})

    def answer_finish(self) -> None:
        """Says that the code has done all that follows its last round."""
        if self._outputs is not None:
            self._outputs.send()
        self._exchange({**_without_none({"mismatch": self.mismatch}), **self._warnings()})

    def keep_state(self, state: Callable[[], Any]) -> None:
        """Gives the validator what a successor of this process needs after the present round, unless that is None."""
        if self._storage is None:
            return
        try:
            if (kept := state()) is not None:
                self._storage.put_state(self.task.round, encode_state(kept))
        except Exception as error:
            log_error(error)
            reason = describe(error)
            warn(f"The state of the code is not kept, so a replaced pod would begin without it: {reason}", kind="state")

    def kept_state(self, before: int | None) -> bytearray | None:
        """Returns the bytes of the newest state from before a round, or of any round."""
        return None if self._storage is None else self._storage.state_before(before)

    def fail(self, error: BaseException) -> None:
        """Reports an error that ends the process."""
        if self.is_closed:
            return
        self.is_closed = True
        try:
            if self._outputs is not None:
                self._outputs.send()
            line = describe(error)
            self._connection.send_last(_without_none({"id": self._id, "error": line}))
        except RefusedError as refusal:
            log(f"The error could not be reported. {refusal}")

    def _warnings(self) -> dict[str, Any]:
        warnings = [] if self._storage is None else take_warnings(_WARNINGS_IN_RESULT)
        return {"warnings": warnings} if warnings else {}

    def _figure_of(self, result: Result) -> object:
        return figure_in(result, self.start.best_metric)

    def _answer_evaluation(self, result: Result) -> None:
        if self._evaluation is not None:
            try:
                self.task = Task("evaluate", self.task.round, self._evaluation.send(result))
                return
            except StopIteration as end:
                result = end.value
        self._exchange(result)

    def _copy_first_if_they_fit(self) -> Message | None:
        """Weights that are refused are not trained, so they stay as they are without a copy."""
        assert self._first is not None, "set_first_weights comes first"
        if self._weight_count > self.max_weights:
            return None
        fields, pieces = self._first
        self._first = (fields, _copied(pieces))
        return self._first

    def _first_weights(self) -> Weights:
        assert self._first is not None, "set_first_weights comes first"
        return decode(bytearray().join(self._first[1]))

    def _exchange(self, result: Mapping[str, Any], body: Sequence[memoryview] = ()) -> None:
        self._take_task(result, body)
        # A validator that has restarted has lost the result. Training the round again would use up the next rows.
        while self.task.do == "train" and self._trained is not None and self._trained[0] == self._begun_from:
            self._take_task(*self._trained[1])
        self._evaluation = None
        if self.task.do == "evaluate" and self._storage is not None:
            self._evaluation = self._dependence.evaluation(self.task.weights, self._first_weights)
            self.task.weights = next(self._evaluation)

    def _take_task(self, result: Mapping[str, Any], body: Sequence[memoryview]) -> None:
        # The old weights are released before the new ones arrive.
        self.task.weights = {}
        answer = self._connection.exchange({**_without_none({"id": self._id}), **result}, body)
        fields = answer.fields
        self._id = fields.get("id")
        self.timeout = fields.get("timeoutSeconds", math.inf)
        do = fields["do"]
        if do == "stop":
            self.task = Task("stop")
            self.is_closed = True
        elif do == "start":
            self.task = Task("start")
            self.start = start_of(fields)
            self.max_weights = fields.get("maxWeights", math.inf)
            self._use_storage(fields.get("maxOutputBytes"))
        elif do in ("train", "evaluate", "score", "finish") and self._first is not None:
            printed = Printed(**fields["printed"]) if "printed" in fields else None
            self.task = Task(do, fields.get("round", 0), decode(answer.body), fields.get("steps"), printed)
            if do == "train":
                keep_freed_memory(len(answer.body))
                self.start = replace(self.start, index=fields["index"], of=fields["of"])
                # Leased steps are spent anyway. And if only some owners sent an earlier result again, the difference
                # of two sums would be that of the others.
                is_anew = self.start.secure_sum or self.task.steps is not None
                self._begun_from = self._id if is_anew else (self.task.round, zlib.crc32(answer.body))
            if difference := first_difference(self._shapes, self.task.weights):
                raise CodeError(
                    f"The validator's weights do not fit the code's model: {difference}. "
                    "Restore the model's tensors, or train under a new name."
                )
        else:
            raise CodeError(f"The task {do} was not expected. Use the Python package of the validator's release.")

    def _use_storage(self, max_output_bytes: int | None) -> None:
        if max_output_bytes is None:
            self._storage = self._outputs = None
        elif self._storage is None:
            self._storage = Storage(self._connection)
            self._outputs = OutputFolder(self._storage, max_output_bytes)


def read_state(data: bytearray | None) -> Any:
    """Returns the state that `keep_state` was given, or None."""
    try:
        return None if data is None else decode_state(data)
    except ValueError as error:
        warn(f"The kept state of the code is damaged, so this pod has begun without it: {error}.")
        return None


def _whole_rows(rows: float) -> int:
    """Rounding would turn shares such as 0.9 and 0.1 into other ones. The error does not quote the number."""
    if abs(rows - round(float(rows))) > _ROUNDING_OF_ROWS * rows:
        raise CodeError(
            "The number of rows by which this site counts is a fraction. Report a whole number: "
            "the rows themselves, or the site's share times 1000 at every site."
        )
    return round(float(rows))


def _body_of(weights: Weights, bfloat16: frozenset[str]) -> list[memoryview]:
    """In the order of their names, the validator can hash tensors while they arrive."""
    return encode({name: weights[name] for name in sorted(weights)}, bfloat16=bfloat16)


def _copied(pieces: Sequence[memoryview]) -> list[memoryview]:
    """Joins the pieces into one that cannot change, unless they are such a piece."""
    if len(pieces) == 1 and pieces[0].readonly:
        return list(pieces)
    return [np.concatenate([np.frombuffer(piece, np.uint8) for piece in pieces]).data.toreadonly()]


def start_of(fields: Mapping[str, Any]) -> Start:
    return Start(
        seed=fields["seed"],
        index=fields["index"],
        of=fields["of"],
        local_steps=fields["localSteps"],
        config=fields.get("config", {}),
        rounds=fields.get("rounds"),
        loss=fields.get("loss"),
        ignore_strategy=fields.get("ignoreStrategy", False),
        node_config=fields.get("nodeConfig", {}),
        best_metric=fields.get("bestMetric"),
        secure_sum=fields.get("secureSum", False),
        privacy=fields.get("privacy"),
    )


def _without_none(fields: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}
