"""Runs an app with the simulation engine of Flower 1.42, whose ClientApps run in this process and not in Ray.

Only the private entry of the engine takes a run config, so other releases of Flower may need changes here.
"""

import sys
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

from flwr.app import Context, Message, RecordDict
from flwr.server.superlink.fleet.vce.backend import Backend
from flwr.serverapp.strategy import Strategy
from flwr.simulation.run_simulation import _run_simulation
from flwr.supercore.telemetry import EventType
from safetensors.numpy import save_file


class InProcess(Backend):
    num_workers = 1

    def __init__(self, run_config: dict[str, Any], failures: list[Exception]) -> None:
        self._run_config = run_config
        self._failures = failures

    def build(self, app_fn: Callable[[], Any]) -> None:
        self._app = app_fn()

    def process_message(self, message: Message, context: Context) -> tuple[Message, Context]:
        own = Context(context.run_id, context.node_id, context.node_config, context.state, self._run_config)
        try:
            return self._app(message, own), context
        except Exception as error:
            # FedAvg would go on without this node.
            self._failures.append(error)
            raise

    def is_worker_idle(self) -> bool:
        return True

    def terminate(self) -> None:
        pass


def simulate(client_app: Any, server_app: Any, run_config: dict[str, Any], nodes: int, weights: Path) -> None:
    """Writes the weights of the last round to the file `weights`."""
    start, failures = Strategy.start, []

    def start_and_save(*args: Any, **named: Any) -> Any:
        result = start(*args, **named)
        save_file({name: array.numpy().copy(order="C") for name, array in result.arrays.items()}, weights)
        return result

    backend = SimpleNamespace(RayBackend=lambda _: InProcess(run_config, failures))
    sys.modules["flwr.server.superlink.fleet.vce.backend.raybackend"] = backend
    with patch.object(Strategy, "start", start_and_save):
        _run_simulation(
            nodes,
            EventType.PYTHON_API_RUN_SIMULATION_LEAVE,
            client_app,
            server_app,
            backend_name="in-process",
            server_app_context=Context(0, 0, {}, RecordDict(), run_config),
        )
    if failures:
        raise failures[0]
