"""Converts between Flower's records and plain tensors and numbers."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from flwr.app import Array, ArrayRecord, Message, RecordDict
from numpy.typing import NDArray

from murmuration.errors import CodeError

Tensors = dict[str, NDArray[Any]]

# Flower puts an entry with this name in the place of an empty list of a NumPyClient.
EMPTY_LIST = "_empty"


@dataclass(frozen=True)
class Instruction:
    """A message of the ServerApp without its weights, which belong under `weights_key`."""

    message_type: str
    weights_key: str
    records: Mapping[str, Any]

    @staticmethod
    def of(message: Message) -> Instruction:
        weights_key = _key_of_weights(message.content, "The ServerApp sends")
        records = {key: one for key, one in message.content.items() if key != weights_key}
        return Instruction(message.metadata.message_type, weights_key, copy.deepcopy(records))

    def message(self, tensors: Tensors, node_id: int, round: int) -> Message:
        """Makes the message for a node. An instruction may serve for a later round than its own."""
        content = RecordDict(copy.deepcopy(dict(self.records)))
        for config in content.config_records.values():
            if "server-round" in config:
                config["server-round"] = round
        content[self.weights_key] = ArrayRecord({name: Array(one) for name, one in tensors.items()})
        return Message(content, dst_node_id=node_id, message_type=self.message_type, group_id=str(round))


def tensors_of(content: RecordDict, sender: str) -> Tensors:
    """The weights in their order. Those of a NumPyClient are named "0", "1" and so on."""
    record = content[_key_of_weights(content, sender)]
    return {name: array.numpy() for name, array in record.items() if name != EMPTY_LIST}


def numbers_of(content: RecordDict) -> dict[str, float]:
    """The metrics of a reply that are single numbers."""
    # The metrics of a NumPyClient travel as a config, and must not replace its loss.
    configs = [one for key, one in content.config_records.items() if key.endswith("res.metrics")]
    return {
        name: value
        for record in (*configs, *content.metric_records.values())
        for name, value in record.items()
        if isinstance(value, int | float)
    }


def content_of(reply: Message) -> RecordDict:
    """The content of a reply of the ClientApp. Raises the error that the reply reports."""
    if reply.has_error():
        raise CodeError(f"The ClientApp answered with an error: {reply.error.reason}")
    for key, status in reply.content.config_records.items():
        if key.endswith("res.status") and status["code"] != 0:
            raise CodeError(f"The ClientApp answered with an error: {status['message']}")
    return reply.content


def _key_of_weights(content: RecordDict, sender: str) -> str:
    keys: list[str] = list(content.array_records)
    if len(keys) != 1:
        raise CodeError(f"{sender} {len(keys)} ArrayRecords in a message, but validators average exactly one.")
    return keys[0]
