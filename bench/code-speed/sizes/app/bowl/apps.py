"""Each node moves all weights a tenth of the way to a target of its own. Its rows grow with its number."""

import json
import time
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

import numpy as np
from flwr.client import Client, ClientApp, NumPyClient
from flwr.common import Context, ndarrays_to_parameters
from flwr.server import ServerApp, ServerAppComponents, ServerConfig
from flwr.server.strategy import FedAvg

SIZE = 250_000


@cache
def _target(seed: int, index: int) -> np.ndarray:
    return _draw(seed, 0, 0) + 0.2 * _draw(seed, 1, index)


def _draw(*seed: int) -> np.ndarray:
    return np.random.default_rng(seed).standard_normal(SIZE, dtype=np.float32)


class Node(NumPyClient):
    def __init__(self, run: Mapping[str, Any], index: int) -> None:
        self._target, self._rows = _target(run["seed"], index), 100 + 10 * index
        self._log = Path(run["log"]) / f"node-{index}.jsonl" if run["log"] else None

    def fit(self, parameters: list[np.ndarray], config: Mapping[str, Any]) -> tuple[list[np.ndarray], int, dict]:
        if self._log is not None:
            sample = [float(tensor[-1]) for tensor in parameters]
            with self._log.open("a") as log:
                print(json.dumps({"time": time.time(), "cpu": time.process_time(), "sample": sample}), file=log)
        return [tensor + 0.1 * (self._target - tensor) for tensor in parameters], self._rows, {}

    def evaluate(self, parameters: list[np.ndarray], config: Mapping[str, Any]) -> tuple[float, int, dict]:
        return float(np.mean((parameters[0] - self._target) ** 2)), self._rows, {}


def client_fn(context: Context) -> Client:
    return Node(context.run_config, context.node_config["partition-id"]).to_client()


def server_fn(context: Context) -> ServerAppComponents:
    run = context.run_config
    first = ndarrays_to_parameters([_draw(run["seed"], 2, at) for at in range(run["tensors"])])
    return ServerAppComponents(
        strategy=FedAvg(initial_parameters=first), config=ServerConfig(num_rounds=run["num-server-rounds"])
    )


client = ClientApp(client_fn=client_fn)
server = ServerApp(server_fn=server_fn)
