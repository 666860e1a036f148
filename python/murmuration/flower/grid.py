"""A grid whose nodes never answer. It records what the ServerApp would send to one of them."""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable
from types import SimpleNamespace
from typing import Any, NoReturn

from flwr.app import Message

from murmuration.errors import CodeError

from .records import Instruction, Tensors, are_equal, tensors_of

RUN_ID = 1
SERVER_NODE_ID = 1
FIRST_NODE_ID = 2

NO_STRATEGY = (
    "The ServerApp runs no strategy, so its rounds are unknown and its own aggregation would be "
    "left out: let it call FedAvg().start(), or return a strategy from its server_fn."
)


class RecordingGrid:
    """Stands in for Flower's Grid. Only a request for the first weights reaches the ClientApp."""

    def __init__(self, node_id: int, nodes: int, ask_client: Callable[[Message], Message]) -> None:
        self.run = SimpleNamespace(run_id=RUN_ID)
        self.nodes = nodes
        self.has_strategy = False
        self.finished_rounds = 0
        self.first_weights: Tensors | None = None
        self.train: dict[int, Instruction] = {}
        self.evaluate: dict[int, Instruction] = {}
        self.addressed: set[tuple[str, int]] = set()
        """The kinds and the rounds of the messages for this node."""
        self.given: Tensors | None = None
        """The weights that the strategy was last given, which are those that it must send."""
        self.changes_weights = False
        # A legacy server sends from threads, and takes their exceptions for failures of nodes.
        self.refusal: CodeError | None = None
        self._lock = threading.Lock()
        self._node_id = node_id
        self._ask_client = ask_client
        self._checked: tuple[Tensors | None, list[bytes]] = (None, [])

    def get_node_ids(self) -> list[int]:
        return list(range(FIRST_NODE_ID, FIRST_NODE_ID + self.nodes))

    def send_and_receive(self, messages: Iterable[Message], *, timeout: float | None = None) -> list[Message]:
        replies = []
        with self._lock:
            try:
                for message in messages:
                    if message.metadata.message_type == "get_parameters":
                        replies.append(self._ask_client(message))
                    else:
                        self._record(message)
            except CodeError as refusal:
                self.refusal = refusal
                raise
        return replies

    def push_messages(self, *_: Any, **__: Any) -> NoReturn:
        raise CodeError(NO_STRATEGY)

    def _record(self, message: Message) -> None:
        message_type = message.metadata.message_type
        category = message_type.partition(".")[0]
        if category not in ("train", "evaluate"):
            raise CodeError(
                f"The ServerApp sends a message of the type {message_type}, "
                "but validators only train and evaluate: remove it."
            )
        if not self.has_strategy:
            raise CodeError(NO_STRATEGY)
        if category == "train":
            instructions, round = self.train, self.finished_rounds + 1
        else:
            instructions, round = self.evaluate, self.finished_rounds
        is_ours = message.metadata.dst_node_id == self._node_id
        if is_ours:
            self.addressed.add((category, round))
        # A strategy may give each node its own config.
        if round not in instructions or is_ours:
            instructions[round] = Instruction.of(message, round)
        if self.first_weights is None:
            self.first_weights = tensors_of(message.content, "The ServerApp sends")
        self._check_weights(message)

    def _check_weights(self, message: Message) -> None:
        """Reading is spared for the arrays of the last message, since bytes cannot change."""
        data = [array.data for record in message.content.array_records.values() for array in record.values()]
        given = self.given or self.first_weights or {}
        if self._checked[0] is not given or self._checked[1] != data:
            self.changes_weights |= not are_equal(tensors_of(message.content, "The ServerApp sends"), given)
        self._checked = (given, data)
