"""Converts between Flower's records and plain tensors and numbers."""

from __future__ import annotations

import copy
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

import numpy as np
from flwr.app import Array, ArrayRecord, ConfigRecord, Message, MetricRecord, RecordDict
from flwr.common import Code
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
    # The round for which it was recorded. A strategy that is started again counts from 1 again, and this one does not.
    round: int

    @staticmethod
    def of(message: Message, round: int) -> Instruction:
        weights_key = _key_of_weights(message.content, "The ServerApp sends")
        records = {key: one for key, one in message.content.items() if key != weights_key}
        return Instruction(message.metadata.message_type, weights_key, copy.deepcopy(records), round)

    def message(self, tensors: Tensors, node_id: int, round: int) -> Message:
        """Makes the message for a node. An instruction may serve for a later round than its own."""
        content = RecordDict(copy.deepcopy(dict(self.records)))
        for config in content.config_records.values():
            if "server-round" in config:
                config["server-round"] += round - self.round
        content[self.weights_key] = record_of(tensors)
        return Message(content, dst_node_id=node_id, message_type=self.message_type, group_id=str(round))


def record_of(tensors: Tensors) -> ArrayRecord:
    return ArrayRecord({name: Array(one) for name, one in tensors.items()})


def are_equal(one: Tensors, other: Tensors) -> bool:
    return list(one) == list(other) and all(
        np.array_equal(tensor, other[name], equal_nan=tensor.dtype.kind in "fc") for name, tensor in one.items()
    )


def plain_state(state: RecordDict) -> list[Any]:
    """`context.state` as lists and bytes, in its order."""

    def plain(record: Any) -> tuple[str, Any]:
        if isinstance(record, ArrayRecord):
            return "arrays", {name: (one.dtype, one.shape, one.stype, one.data) for name, one in record.items()}
        return "metrics" if isinstance(record, MetricRecord) else "config", dict(record)

    return [(key, *plain(record)) for key, record in state.items()]


def state_of(plain: list[Any]) -> RecordDict:
    def record(kind: str, items: Any) -> Any:
        if kind == "arrays":
            return ArrayRecord({name: Array(*fields) for name, fields in items.items()})
        return MetricRecord(items) if kind == "metrics" else ConfigRecord(items)

    return RecordDict({key: record(kind, items) for key, kind, items in plain})


def tensors_of(content: RecordDict, sender: str) -> Tensors:
    """The weights in their order. Those of a NumPyClient are named "0", "1" and so on."""
    record = content[_key_of_weights(content, sender)]
    return {name: array.numpy() for name, array in record.items() if name != EMPTY_LIST}


def numbers_of(content: RecordDict) -> dict[str, float]:
    """The metrics of a reply that are single numbers."""
    # The metrics of a NumPyClient travel as a config, and must not replace its loss.
    configs = [one for key, one in content.config_records.items() if key.endswith("res.metrics")]
    values = {
        name: value[0] if isinstance(value, list) and len(value) == 1 else value
        for record in (*configs, *content.metric_records.values())
        for name, value in record.items()
    }
    return {name: value for name, value in values.items() if isinstance(value, int | float)}


def lacks_evaluation(reply: Message) -> bool:
    """Whether a NumPyClient has no method `evaluate`."""
    status = {} if reply.has_error() else reply.content.config_records.get("evaluateres.status", {})
    return bool(status.get("code") == Code.EVALUATE_NOT_IMPLEMENTED.value)


def content_of(reply: Message) -> RecordDict:
    """The content of a reply of the ClientApp. Raises the error that the reply reports."""
    if reply.has_error():
        raise CodeError("The ClientApp answered with an error", quote=reply.error.reason)
    for key, status in reply.content.config_records.items():
        if key.endswith("res.status") and status["code"] != 0:
            raise CodeError("The ClientApp answered with an error", quote=status["message"])
    return reply.content


def _key_of_weights(content: RecordDict, sender: str) -> str:
    keys: list[str] = list(content.array_records)
    if len(keys) != 1:
        raise CodeError(f"{sender} {len(keys)} ArrayRecords in a message, but validators average exactly one.")
    return keys[0]
