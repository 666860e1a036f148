"""The Python side of the benchmark. It answers each line of JSON on stdin with one on stdout.

Flower and scikit-learn are imported once, and each training pod is a fork of this process.
"""
# ruff: noqa: E402

import contextlib
import json
import logging
import os
import signal
import sys
from collections.abc import Iterable
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from murmuration import flower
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
pods: list[int] = []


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


def start_pods(urls: list[str], token_file: str) -> None:
    for url in urls:
        if (pid := os.fork()) == 0:
            os.environ.update(MURMURATION_URL=url, MURMURATION_TOKEN_FILE=token_file)
            try:
                flower.run(APP)
            finally:
                os._exit(0)
        pods.append(pid)


def stop_pods() -> None:
    while pods:
        pid = pods.pop()
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)


CALLS: dict[str, Any] = {one.__name__: one for one in (with_flower, accuracy, start_pods, stop_pods)}

try:
    for line in sys.stdin:
        name, *arguments = json.loads(line)
        with contextlib.redirect_stdout(sys.stderr):
            answer = CALLS[name](*arguments)
        print(json.dumps(answer), flush=True)
finally:
    stop_pods()
