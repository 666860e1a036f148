"""The Python side of the benchmark. Flower and scikit-learn are imported once."""
# ruff: noqa: E402

import logging
from collections.abc import Iterable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from calls import serve

from murmuration.flower.components import load_components
from murmuration.flower.grid import FIRST_NODE_ID, RUN_ID, SERVER_NODE_ID
from murmuration.flower.project import open_project

APP = Path(__file__).parent / "app"
# This switches off Flower's telemetry, so it comes before the imports of Flower.
PROJECT = open_project(APP, {})
CLIENT_APP, SERVER_APP = load_components(PROJECT)

import numpy as np
from digits import task
from flwr.app import Context, Message, RecordDict

logging.getLogger("flwr").setLevel(logging.ERROR)


class LocalGrid:
    """Hands the messages of Flower's strategy to the ClientApp, in this process."""

    def __init__(self, nodes: int, run_config: dict[str, Any]) -> None:
        self.run = SimpleNamespace(run_id=RUN_ID)
        self._contexts = {
            node: Context(RUN_ID, node, {"partition-id": index, "num-partitions": nodes}, RecordDict(), run_config)
            for index, node in enumerate(range(FIRST_NODE_ID, FIRST_NODE_ID + nodes))
        }

    def get_node_ids(self) -> list[int]:
        return list(self._contexts)

    def send_and_receive(self, messages: Iterable[Message], *, timeout: float | None = None) -> list[Message]:
        return [CLIENT_APP(message, self._contexts[message.metadata.dst_node_id]) for message in messages]


def with_flower(nodes: int, config: dict[str, str]) -> float:
    """The accuracy after the last round of Flower's FedAvg."""
    run_config = dict(open_project(APP, config).run_config)
    context = Context(RUN_ID, SERVER_NODE_ID, {}, RecordDict(), run_config)
    SERVER_APP(LocalGrid(nodes, run_config), context)
    return accuracy({name: array.numpy() for name, array in context.state["arrays"].items()}, int(run_config["seed"]))


def accuracy(weights: dict[str, Any], seed: int) -> float:
    shaped = {name: np.reshape(weights[name], first.shape) for name, first in task.new_model(seed).items()}
    return task.measure(shaped, task.test_rows(seed))[1]


serve(APP, with_flower, accuracy)
