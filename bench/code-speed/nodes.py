"""The Python side of the benchmark. Flower is imported once, and its server and clients are forks of this process."""
# ruff: noqa: E402

import base64
import json
import logging
import time
from functools import partial
from pathlib import Path
from typing import Any

from calls import fork, serve, stop_forks, wait_for, wait_until_listening

from murmuration.flower.components import load_components
from murmuration.flower.grid import FIRST_NODE_ID, RUN_ID, SERVER_NODE_ID
from murmuration.flower.project import open_project

APP = Path(__file__).parent / "app"
# This switches off Flower's telemetry, so it comes before the imports of Flower.
load_components(open_project(APP, {}))

import numpy as np
from bigrams import client_app, server_app, task
from flwr.client import start_client
from flwr.common import Context, RecordDict, parameters_to_ndarrays
from flwr.server import start_server

logging.getLogger("flwr").setLevel(logging.ERROR)


def with_flower(nodes: int, config: dict[str, str], port: int, dialed_port: int) -> Any:
    """Trains over gRPC. Returns for each round its loss, and when it was averaged, with and without evaluations."""
    run = dict(open_project(APP, config).run_config)
    result = Path(run["log"]) / "rounds.json"
    server = fork(partial(_run_server, nodes, run, port, result))
    wait_until_listening(port)
    for index in range(nodes):
        context = Context(
            RUN_ID, FIRST_NODE_ID + index, {"partition-id": index, "num-partitions": nodes}, RecordDict(), run
        )
        client = client_app.client_fn(context)
        fork(partial(start_client, server_address=f"127.0.0.1:{dialed_port}", client=client, insecure=True))
    wait_for(server)
    stop_forks()
    return json.loads(result.read_text())


def _run_server(nodes: int, run: dict[str, Any], port: int, result: Path) -> None:
    components = server_app.server_fn(Context(RUN_ID, SERVER_NODE_ID, {}, RecordDict(), run))
    strategy = components.strategy
    strategy.min_fit_clients = strategy.min_evaluate_clients = strategy.min_available_clients = nodes
    configure_fit, aggregate_fit = strategy.configure_fit, strategy.aggregate_fit
    began: list[float] = []
    averaged: list[tuple[float, Any]] = []

    def configure(*given: Any, **named: Any) -> Any:
        instructions = configure_fit(*given, **named)
        began.append(time.monotonic())
        return instructions

    def aggregate(round: int, results: Any, failures: Any) -> Any:
        if failures:
            raise RuntimeError(f"A client has failed in round {round}: {failures[0]}")
        parameters, metrics = aggregate_fit(round, results, failures)
        averaged.append((time.monotonic(), parameters))
        return parameters, metrics

    strategy.configure_fit, strategy.aggregate_fit = configure, aggregate
    start_server(server_address=f"127.0.0.1:{port}", config=components.config, strategy=strategy)
    rounds, training = [], 0.0
    for start, (end, parameters) in zip(began, averaged, strict=True):
        training += end - start
        loss = task.true_loss(parameters_to_ndarrays(parameters)[0], run["seed"])
        rounds.append({"loss": loss, "seconds": end - began[0], "trainingSeconds": training})
    result.write_text(json.dumps(rounds))


def computed_losses(nodes: int, config: dict[str, str], answering: int) -> list[float]:
    """The loss after each round of FedAvg, if only the first nodes answer. It is computed here, without sleeping."""
    run = {**open_project(APP, config).run_config, "seconds": 0, "log": ""}
    clients = [client_app.Node(run, index, nodes) for index in range(answering)]
    table, losses = task.new_table(run["tokens"]), []
    for round in range(1, run["num-server-rounds"] + 1):
        table = np.mean([client.fit([table], {"round": round})[0][0] for client in clients], axis=0)
        losses.append(task.true_loss(table, run["seed"]))
    return losses


def true_loss(table: str, tokens: int, seed: int) -> float:
    """The table is float32 in base64."""
    return task.true_loss(np.frombuffer(base64.b64decode(table), np.float32).reshape(tokens, tokens), seed)


serve(APP, with_flower, computed_losses, true_loss)
