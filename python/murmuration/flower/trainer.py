"""Lets the ClientApp of one partition train and evaluate the weights of a validator."""

from __future__ import annotations

import copy
import secrets
from collections.abc import Mapping
from typing import Any

from flwr.app import Context, Message, RecordDict
from numpy.typing import NDArray

from murmuration.errors import CodeError
from murmuration.noise import Secret, protect_flower
from murmuration.protocol import Start, Trained

from .components import load_components
from .grid import FIRST_NODE_ID, RUN_ID, SERVER_NODE_ID, RecordingGrid
from .project import Project, explaining_missing_packages, working_in
from .records import Instruction, Tensors, content_of, numbers_of, tensors_of
from .rehearsal import rehearse
from .scratch import working_in_copy
from .seeds import seed_frameworks, seeded


class FlowerTrainer:
    """A `Trainer` for a Flower app. Only tensors of floating-point numbers are exchanged."""

    def __init__(self, project: Project, start: Start) -> None:
        self._folder = project.folder
        node_config = {"partition-id": start.index, "num-partitions": start.of}
        self._context = _context(project, FIRST_NODE_ID + start.index, node_config)

        protect_flower()
        seed_frameworks(start.seed)
        self._client_app, server_app = load_components(project)
        # The imports may have brought further generators.
        seed_frameworks(start.seed)
        grid = RecordingGrid(self._context.node_id, max(start.of, 2), self._ask_for_weights)
        server_context = _context(project, SERVER_NODE_ID, {})
        with working_in_copy(project.folder):
            self._plan = rehearse(server_app, server_context, grid, start.ignore_strategy)
        self._secret = Secret()
        self._secret.reseed_all()
        self._evaluation_seed = secrets.randbits(32)
        self._trained_round = 1

        # The last tensors of the app. They give the order, the types, and what is not exchanged.
        self._own = self._plan.first_weights
        if not _exchanged(self._own):
            raise CodeError(
                "The app has no weights of floating-point numbers, so there is nothing to average. "
                "Trees, such as those of XGBoost, cannot be trained this way."
            )
        self.rounds: int | None = len(self._plan.train)
        self.ignored = (*self._plan.ignored, *_describe_federation(project), *_describe_local_tensors(self._own))

    def first_weights(self) -> Tensors:
        return _exchanged(self._plan.first_weights)

    def train(self, weights: Mapping[str, NDArray[Any]], round: int) -> Trained:
        reply = self._send(self._plan.train, weights, round, self._context)
        self._trained_round = round
        trained = tensors_of(reply, "The ClientApp returns")
        _require_same_tensors(self._own, trained)
        self._own = {name: trained[name] for name in self._own}
        numbers = numbers_of(reply)
        rows = numbers.get(self._plan.rows_key)
        losses = [value for name, value in numbers.items() if "loss" in name.lower()]
        only_loss = losses[0] if len(losses) == 1 else None
        return Trained(
            weights=_exchanged(self._own),
            rows=None if rows is None else int(rows),
            loss=numbers.get("train_loss", numbers.get("loss", only_loss)),
        )

    def evaluate(self, weights: Mapping[str, NDArray[Any]], round: int) -> Mapping[str, float]:
        # Judging the weights of others must not change the state of this node.
        context = copy.deepcopy(self._context)
        # A validator finishes a round after its evaluations. In Flower, they have the number of that round.
        round = max(round, self._trained_round)
        # Many apps split their rows at random in each call, but validators compare the losses of several calls.
        with seeded(self._evaluation_seed, self._secret):
            numbers = numbers_of(self._send(self._plan.evaluate, weights, round, context))
        return {name: value for name, value in numbers.items() if name != self._plan.rows_key}

    def _send(
        self,
        instructions: Mapping[int, Instruction],
        weights: Mapping[str, NDArray[Any]],
        round: int,
        context: Context,
    ) -> RecordDict:
        """Sends the instruction of a round, or the last one before it, with the given weights."""
        latest = max((one for one in instructions if one <= round), default=min(instructions))
        tensors = {
            name: weights[name].astype(own.dtype, copy=False) if _is_exchanged(own) else own
            for name, own in self._own.items()
        }
        message = instructions[latest].message(tensors, context.node_id, round)
        return content_of(self._call(message, context))

    def _ask_for_weights(self, message: Message) -> Message:
        # The ClientApp may keep files, and so must not work in the ServerApp's temporary folder.
        with working_in(self._folder):
            reply = self._call(message, self._context)
        content_of(reply)
        return reply

    def _call(self, message: Message, context: Context) -> Message:
        try:
            with explaining_missing_packages():
                return self._client_app(message, context)
        except ValueError as error:
            if str(error).startswith("No evaluate function registered"):
                raise CodeError(
                    "The ClientApp cannot evaluate, but validators need a loss to vote: "
                    "add a function with @app.evaluate() that reports one."
                ) from error
            raise


def _context(project: Project, node_id: int, node_config: Mapping[str, int]) -> Context:
    return Context(
        run_id=RUN_ID,
        node_id=node_id,
        node_config=dict(node_config),
        state=RecordDict(),
        run_config=dict(project.run_config),
    )


def _is_exchanged(tensor: NDArray[Any]) -> bool:
    return tensor.dtype.kind == "f"


def _exchanged(tensors: Tensors) -> Tensors:
    return {name: tensor for name, tensor in tensors.items() if _is_exchanged(tensor)}


def _describe_federation(project: Project) -> list[str]:
    if project.supernodes is None:
        return []
    return [f"num-supernodes={project.supernodes} has no effect: there is one partition for each validator."]


def _describe_local_tensors(tensors: Tensors) -> list[str]:
    names = [name for name, tensor in tensors.items() if not _is_exchanged(tensor)]
    if not names:
        return []
    listed = names[0] if len(names) == 1 else f"{names[0]} and {len(names) - 1} more"
    return [f"Tensors without floating-point numbers are neither averaged nor pulled: {listed}."]


def _require_same_tensors(before: Tensors, after: Tensors) -> None:
    def describe(tensor: NDArray[Any] | None) -> str:
        if tensor is None:
            return "missing"
        return f"floats of the shape {tensor.shape}" if _is_exchanged(tensor) else "without floats"

    for name in before | after:
        sent, returned = describe(before.get(name)), describe(after.get(name))
        if sent != returned:
            raise CodeError(
                f"The tensor {name} was {sent} before training, and is {returned} after it: "
                "give the first weights the names, shapes and types that the ClientApp returns."
            )
