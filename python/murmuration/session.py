"""Keeps track of the task in hand, and answers what needs none of the user's code."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any, Literal

from .connection import Connection, RefusedError
from .errors import CodeError, describe, log, log_error
from .metrics import evaluation_result, finite_or_none
from .tensors import Weights, as_float32, decode, encode, first_difference, shapes_of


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


@dataclass
class Task:
    """What the validator asks for. `weights` are empty for `start` and `stop`."""

    do: Literal["start", "train", "evaluate", "stop"]
    round: int = 0
    weights: Weights = field(default_factory=dict)


class Session:
    """Each `answer_` method delivers the result of `task`, and replaces `task` and `start` with what follows."""

    latest: "Session | None" = None
    """The most recent session of this process. A second one would replace it at the validator."""

    def __init__(self) -> None:
        self._connection = Connection()
        self._id: object = None
        self._max_weights: int | None = None
        self._weight_count = 0
        self._shapes: dict[str, tuple[int, ...]] = {}
        self._first: tuple[dict[str, Any], Sequence[memoryview]] | None = None
        self.start = Start()
        self.task = Task("start")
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

    def set_first_weights(self, weights: Mapping[str, Any], rounds: int | None, frozen: str | None = None) -> None:
        """Keeps a copy of the first weights, since `start` comes again whenever the validator has restarted."""
        if rounds is not None and (int(rounds) != rounds or rounds < 1):
            raise CodeError(f"The code asks for {rounds!r} rounds. Ask for a whole number of at least 1.")
        converted = as_float32(weights)
        self._weight_count = sum(tensor.size for tensor in converted.values())
        self._shapes = shapes_of(converted)
        fields = {"rounds": None if rounds is None else int(rounds), "frozen": frozen}
        self._first = (_without_none(fields), encode(converted))
        self._copy_first_if_they_fit()

    def answer_start(self) -> None:
        """Sends the first weights. If they are too many, it sends their number, and the validator names the fix."""
        self._exchange(*(self._copy_first_if_they_fit() or ({"weights": self._weight_count}, ())))

    def answer_train(
        self, weights: Mapping[str, Any], rows: int | None = None, loss: float | None = None, finished: bool = False
    ) -> None:
        """Sends the trained weights."""
        converted = as_float32(weights)
        if difference := first_difference(self._shapes, converted):
            raise CodeError(f"Training must return the tensors of the first weights, but {difference}.")
        result = _without_none({"rows": None if rows is None else int(rows), "finished": bool(finished) or None})
        if loss is not None:
            result["loss"] = finite_or_none(loss)
        self._exchange(result, encode(converted))

    def answer_evaluate(self, evaluate: Callable[[], Any]) -> None:
        """Sends what `evaluate` returns. If it raises, the validator abstains this once, and the run goes on."""
        try:
            result = evaluation_result(evaluate(), self.start.loss)
        except Exception as error:
            log_error(error)
            result = {"error": describe(error)}
        self._exchange(result)

    def answer_error(self, line: str) -> None:
        """Says that this task has failed, and goes on."""
        self._exchange({"error": line})

    def fail(self, error: BaseException) -> None:
        """Reports an error that ends the process."""
        if self.is_closed:
            return
        self.is_closed = True
        try:
            self._connection.send_last(_without_none({"id": self._id, "error": describe(error)}))
        except RefusedError as refusal:
            log(f"The error could not be reported. {refusal}")

    def _copy_first_if_they_fit(self) -> tuple[dict[str, Any], Sequence[memoryview]] | None:
        """Weights that are refused are not trained, so they stay as they are without a copy."""
        assert self._first is not None, "set_first_weights comes first"
        if self._max_weights is not None and self._weight_count > self._max_weights:
            return None
        fields, pieces = self._first
        self._first = (
            fields,
            [piece if isinstance(piece.obj, bytes) else memoryview(bytes(piece)) for piece in pieces],
        )
        return self._first

    def _exchange(self, result: Mapping[str, Any], body: Sequence[memoryview] = ()) -> None:
        # The old weights are released before the new ones arrive.
        self.task.weights = {}
        answer = self._connection.exchange({**_without_none({"id": self._id}), **result}, body)
        fields = answer.fields
        self._id = fields.get("id")
        do = fields["do"]
        if do == "stop":
            self.task = Task("stop")
            self.is_closed = True
        elif do == "start":
            self.task = Task("start")
            self.start = _start_of(fields)
            self._max_weights = fields.get("maxWeights")
        elif do in ("train", "evaluate") and self._first is not None:
            self.task = Task(do, fields["round"], decode(answer.body))
            if do == "train":
                self.start = replace(self.start, index=fields["index"], of=fields["of"])
            if difference := first_difference(self._shapes, self.task.weights):
                raise CodeError(
                    f"The validator's weights do not fit the code's model: {difference}. "
                    "Restore the model's tensors, or train under a new name."
                )
        else:
            raise CodeError(f"The task {do} was not expected. Use the Python package of the validator's release.")


def _start_of(fields: Mapping[str, Any]) -> Start:
    return Start(
        seed=fields["seed"],
        index=fields["index"],
        of=fields["of"],
        local_steps=fields["localSteps"],
        config=fields.get("config", {}),
        rounds=fields.get("rounds"),
        loss=fields.get("loss"),
        ignore_strategy=fields.get("ignoreStrategy", False),
    )


def _without_none(fields: Mapping[str, Any]) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}
