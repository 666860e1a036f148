"""Flower's side of the benchmark. Its server and clients are forks of this process."""
# ruff: noqa: E402

import logging
from functools import partial
from pathlib import Path
from typing import Any

from calls import fork, serve, stop_forks, wait_for, wait_until_listening

from murmuration.flower.components import load_components
from murmuration.flower.grid import RUN_ID, SERVER_NODE_ID
from murmuration.flower.project import open_project

APP = Path(__file__).parent / "app"
# This switches off Flower's telemetry, so it comes before the imports of Flower.
load_components(open_project(APP, {}))

from bowl import apps
from flwr.client import start_client
from flwr.common import Context, RecordDict
from flwr.server import start_server

logging.getLogger("flwr").setLevel(logging.ERROR)


def with_flower(nodes: int, config: dict[str, str], port: int, dialed_port: int) -> None:
    """Trains over gRPC."""
    run = dict(open_project(APP, config).run_config)
    server = fork(partial(_run_server, nodes, run, port))
    wait_until_listening(port)
    for index in range(nodes):
        client = apps.Node(run, index).to_client()
        fork(partial(start_client, server_address=f"127.0.0.1:{dialed_port}", client=client, insecure=True))
    wait_for(server)
    stop_forks()


def _run_server(nodes: int, run: dict[str, Any], port: int) -> None:
    components = apps.server_fn(Context(RUN_ID, SERVER_NODE_ID, {}, RecordDict(), run))
    strategy = components.strategy
    strategy.min_fit_clients = strategy.min_evaluate_clients = strategy.min_available_clients = nodes
    start_server(server_address=f"127.0.0.1:{port}", config=components.config, strategy=strategy)


serve(APP, with_flower)
