"""Each node trains on new rows in each round, and then sleeps for the rest of the time that they are said to take."""

import json
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import numpy as np
from flwr.client import Client, ClientApp, NumPyClient
from flwr.common import Context

from bigrams import task

# A fifth of the rows are for validation, and a forward pass takes a third of the time of training.
VALIDATION_SHARE = 0.25
EVALUATION_COST = 1 / 3


class Node(NumPyClient):
    def __init__(self, run: Mapping[str, Any], index: int, of: int) -> None:
        self._run, self._index = run, index
        self._rows = run["rows"] // of
        everything = np.arange(run["tokens"])
        self._firsts = np.array_split(everything, of)[index] if run["division"] == "sorted" else everything
        self._row_seconds = run["seconds"] / run["rows"] * (run["slowdown"] if index == of - 1 else 1)

    def fit(self, parameters: list[np.ndarray], config: Mapping[str, Any]) -> tuple[list[np.ndarray], int, dict]:
        with self._taking("train", self._rows, config["round"]):
            step_size = self._run["step-size"] * self._run["step-decay"] ** config["round"]
            table = task.train(parameters[0], self._draw(self._rows, config["round"]), step_size)
        return [table], self._rows, {}

    def evaluate(self, parameters: list[np.ndarray], config: Mapping[str, Any]) -> tuple[float, int, dict]:
        count = int(VALIDATION_SHARE * self._rows)
        with self._taking("evaluate", EVALUATION_COST * count, 0):
            loss = task.loss_on(parameters[0], self._draw(count, 0))
        return loss, count, {}

    def _draw(self, count: int, round: int) -> task.Rows:
        random = np.random.default_rng([self._run["seed"], self._index, round])
        return task.draw_rows(self._run["seed"], self._run["tokens"], self._firsts, count, random)

    @contextmanager
    def _taking(self, work: str, rows: float, round: int) -> Iterator[None]:
        began = time.time()
        yield
        time.sleep(max(0, began + rows * self._row_seconds - time.time()))
        if self._run["log"]:
            with (Path(self._run["log"]) / f"node-{self._index}.jsonl").open("a") as log:
                print(json.dumps({"work": work, "round": round, "began": began, "ended": time.time()}), file=log)


def client_fn(context: Context) -> Client:
    node = context.node_config
    return Node(context.run_config, node["partition-id"], node["num-partitions"]).to_client()


app = ClientApp(client_fn=client_fn)
