"""Lets the ClientApp of one partition train and evaluate the weights of a validator."""

from __future__ import annotations

import copy
import secrets
from collections.abc import Mapping, Sequence
from numbers import Real
from typing import Any

import numpy as np
from flwr.app import Context, Message, RecordDict
from numpy.typing import NDArray

from murmuration import outputs
from murmuration.errors import CodeError
from murmuration.layout import choose_layout
from murmuration.merging import Merging, as_pulled, from_floats, shape_as_floats
from murmuration.noise import Secret, protect_flower
from murmuration.protocol import Start, Trained
from murmuration.pulled import save_local
from murmuration.seeding import begin_in_secret, end_of_building

from .components import load_components
from .ending import run_ending
from .grid import FIRST_NODE_ID, RUN_ID, SERVER_NODE_ID, RecordingGrid
from .project import Project, Setting, explaining_missing_packages, typed, working_in
from .records import Instruction, Tensors, content_of, lacks_evaluation, numbers_of, plain_state, state_of, tensors_of
from .rehearsal import rehearse
from .scratch import Scratch
from .seeds import seed_frameworks, seeded


class _NoEvaluationError(Exception):
    """The ClientApp has no function that evaluates."""


class FlowerTrainer:
    """A `LastingTrainer` for a Flower app."""

    def __init__(self, project: Project, start: Start, known: Sequence[str] = ()) -> None:
        """`known` has the names of the tensors that the Model has so far."""
        self._project = project
        self._start = start
        own = {name: typed(text) for name, text in start.node_config.items()}
        node_config = {"partition-id": start.index, "num-partitions": start.of, **own}
        self._context = _context(project, FIRST_NODE_ID + start.index, node_config)

        protect_flower()
        begin_in_secret(start.seed, [project.folder])
        self._client_app, self._server_app = load_components(project, start.secure_sum)
        # The ServerApp has no rows of a site, and makes the first weights.
        seed_frameworks(start.seed)
        # It stays, since evaluate_fn and the configs of the rounds may name its folders.
        self._scratch = Scratch(project.folder)
        with working_in(self._scratch.folder):
            self._plan = rehearse(self._server_app, _context(project, SERVER_NODE_ID, {}), self._grid(), start)
        end_of_building()
        self._secret = Secret()
        self._secret.reseed_all()
        self._evaluation_seed = secrets.randbits(32)
        self._can_evaluate = bool(self._plan.evaluate)
        self._metrics: dict[int, Mapping[str, float]] = {}
        self.facts = {"server": self._plan.server} if self._plan.server else {}

        # The last tensors of the app. They give the order, the types, and what is not exchanged.
        self._own = self._plan.first_weights
        self._first_state = copy.deepcopy(self._context.state)
        first = self._own
        floats = [name for name, tensor in first.items() if tensor.dtype.kind in "fc"]
        if not floats:
            raise CodeError(
                "The app has no weights of floating-point numbers, so there is nothing to average. "
                "Trees, such as those of XGBoost, cannot be trained this way."
            )
        numbers = {name for name, tensor in first.items() if tensor.dtype.kind in "iub"} - _counters(first)
        layout = choose_layout(first, floats, numbers, known)
        self._names = layout.names
        sent = self._exchanged(first)
        shapes = {name: shape_as_floats(tensor.shape, tensor.dtype.kind == "c") for name, tensor in sent.items()}
        observed = {name: one for name, one in sent.items() if name in numbers or not np.isfinite(one).all()}
        fix = "Lower the learning rate, or leave it out of the arrays."
        # A server optimizer would amplify the dither.
        is_summed = start.secure_sum and not self._plan.server
        self._merging = Merging(shapes, observed if layout.has_marks else {}, fix, is_summed)
        self._first_weights = self._merging.give(sent)
        self.rounds: int | None = len(self._plan.train)

    @property
    def ignored(self) -> tuple[str, ...]:
        """Sentences on what has no effect. Whether the ClientApp evaluates is known after the first evaluation."""
        central = self._plan.central if self._can_evaluate else None
        unused = (
            [f"{central[0]} is called only after the last round: each validator evaluates on its own rows."]
            if central
            else []
        )
        local = [name for name in self._own if name not in self._names]
        return (*self._plan.ignored, *unused, *_describe_federation(self._project), *_describe_local(local))

    def state(self) -> Any:
        local = {name: tensor for name, tensor in self._own.items() if name not in self._names}
        if not local and not self._context.state:
            return None
        return {
            "partition": [self._start.index, self._start.of],
            "state": plain_state(self._context.state),
            "local": local,
        }

    def restore(self, state: Any) -> None:
        """A ClientApp may have noted its rows, so the state of another partition is not used."""
        if state is not None and state["partition"] == [self._start.index, self._start.of]:
            self._context.state = state_of(state["state"])
            self._own = {**self._own, **state["local"]}
        else:
            self._context.state = copy.deepcopy(self._first_state)

    def finish(self, weights: Tensors, round: int) -> None:
        tensors = self._typed(weights)
        save_local({}, self._merging.own(), as_pulled(weights))
        scratch = Scratch(self._project.folder)
        context = _context(self._project, SERVER_NODE_ID, {})
        try:
            with working_in(scratch.folder):
                run_ending(self._server_app, context, self._grid(), tensors, round, self._metrics.get(round, {}))
        finally:
            scratch.move_written(outputs())

    def first_weights(self) -> Tensors:
        return self._first_weights

    def train(self, weights: Mapping[str, NDArray[Any]], round: int) -> Trained:
        if _recorded_round(self._plan.train, round) in self._plan.idle_rounds:
            return Trained(dict(weights), rows=0)
        reply = content_of(self._send(self._plan.train, weights, round, self._context))
        trained = tensors_of(reply, "The ClientApp returns")
        _require_same_tensors(self._own, trained)
        self._own = {name: trained[name] for name in self._own}
        numbers = numbers_of(reply)
        rows = numbers.get(self._plan.rows_key)
        metrics = {name: value for name, value in numbers.items() if name != self._plan.rows_key}
        losses = [value for name, value in numbers.items() if "loss" in name.lower()]
        only_loss = losses[0] if len(losses) == 1 else None
        return Trained(
            weights=self._merging.give(self._exchanged(self._own)),
            rows=rows,
            loss=numbers.get("train_loss", numbers.get("loss", only_loss)),
            metrics=metrics,
        )

    def evaluate(self, weights: Mapping[str, NDArray[Any]], round: int) -> Mapping[str, float]:
        if self._plan.only_others_evaluate:
            return {}
        # Many apps split their rows at random in each call, but validators compare the losses of several calls.
        with seeded(self._evaluation_seed, self._secret):
            metrics = self._evaluate_client(weights, round)
            if metrics is None:
                metrics = self._evaluate_centrally(weights, round)
        self._metrics[round] = metrics
        return metrics

    def _evaluate_client(self, weights: Mapping[str, NDArray[Any]], round: int) -> dict[str, float] | None:
        if not self._can_evaluate:
            return None
        # Judging the weights of others must not change the state of this node.
        context = copy.deepcopy(self._context)
        round = max(round, 1)
        try:
            reply = self._send(self._plan.evaluate, weights, round, context)
        except _NoEvaluationError:
            reply = None
        if reply is None or lacks_evaluation(reply):
            self._can_evaluate = False
            return None
        return {name: value for name, value in numbers_of(content_of(reply)).items() if name != self._plan.rows_key}

    def _evaluate_centrally(self, weights: Mapping[str, NDArray[Any]], round: int) -> dict[str, float]:
        if self._plan.central is None:
            return {}
        with working_in(self._scratch.folder), explaining_missing_packages():
            metrics = self._plan.central[1](round, self._typed(weights)) or {}
        return {name: value for name, value in metrics.items() if isinstance(value, Real)}  # type: ignore[misc]

    def _send(
        self,
        instructions: Mapping[int, Instruction],
        weights: Mapping[str, NDArray[Any]],
        round: int,
        context: Context,
    ) -> Message:
        instruction = instructions[_recorded_round(instructions, round)]
        return self._call(instruction.message(self._typed(weights), context.node_id, round), context)

    def _exchanged(self, tensors: Tensors) -> Tensors:
        return {name: tensor for name, tensor in tensors.items() if name in self._names}

    def _typed(self, weights: Mapping[str, NDArray[Any]]) -> Tensors:
        taken = self._merging.take(dict(weights))
        return {
            name: from_floats(taken[name], own.dtype.kind).astype(own.dtype, copy=False) if name in taken else own
            for name, own in self._own.items()
        }

    def _grid(self) -> RecordingGrid:
        return RecordingGrid(self._context.node_id, max(self._start.of, 2), self._ask_for_weights)

    def _ask_for_weights(self, message: Message) -> Message:
        # The ClientApp may load its rows now, and add noise to them.
        begin_in_secret(self._start.seed, [self._project.folder])
        # The ClientApp may keep files, and so must not work in the ServerApp's temporary folder.
        with working_in(self._project.folder):
            reply = self._call(message, self._context)
        content_of(reply)
        return reply

    def _call(self, message: Message, context: Context) -> Message:
        try:
            with explaining_missing_packages():
                return self._client_app(message, context)
        except ValueError as error:
            if str(error).startswith("No evaluate function registered"):
                raise _NoEvaluationError from error
            raise


def _context(project: Project, node_id: int, node_config: Mapping[str, Setting]) -> Context:
    return Context(
        run_id=RUN_ID,
        node_id=node_id,
        node_config=dict(node_config),
        state=RecordDict(),
        run_config=dict(project.run_config),
    )


def _recorded_round(instructions: Mapping[int, Instruction], round: int) -> int:
    """This round, or the last one before it."""
    return max((one for one in instructions if one <= round), default=min(instructions))


def _counters(tensors: Tensors) -> set[str]:
    """Those of BatchNorm, as in pytorch/tensor_kinds.py. In a list, only the two statistics before one show it."""
    arrays = list(tensors.values())
    return {
        name
        for name, mean, variance, counter in zip(list(tensors)[2:], arrays, arrays[1:], arrays[2:], strict=False)
        if name.endswith("num_batches_tracked") or (name.isdigit() and mean.ndim == 1 and mean.shape == variance.shape)
        if counter.dtype == np.int64 and counter.size == 1
    }


def _describe_federation(project: Project) -> list[str]:
    if project.supernodes is None:
        return []
    return [f"num-supernodes={project.supernodes} has no effect: there is one partition for each validator."]


def _describe_local(names: Sequence[str]) -> list[str]:
    if not names:
        return []
    listed = names[0] if len(names) == 1 else f"{names[0]} and {len(names) - 1} more"
    return [f"These tensors stay at each validator, and are not pulled: {listed}."]


def _require_same_tensors(before: Tensors, after: Tensors) -> None:
    def describe(tensor: NDArray[Any] | None) -> str:
        if tensor is None:
            return "missing"
        kind = {"f": "floats", "c": "complex numbers"}.get(tensor.dtype.kind)
        return f"{kind} of the shape {tensor.shape}" if kind else "without floats"

    for name in before | after:
        sent, returned = describe(before.get(name)), describe(after.get(name))
        if sent != returned:
            raise CodeError(
                f"The tensor {name} was {sent} before training, and is {returned} after it: "
                "give the first weights the names, shapes and types that the ClientApp returns."
            )
