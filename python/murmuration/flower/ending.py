"""Runs the ServerApp once more after the last round, so that what it saves has the trained weights."""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Mapping
from typing import Any, NoReturn

from flwr.app import Context, MetricRecord
from flwr.common import ndarrays_to_parameters
from flwr.server import Server
from flwr.server.workflow import DefaultWorkflow
from flwr.serverapp.strategy import Result, Strategy

from .grid import RecordingGrid
from .patches import Patches
from .records import Tensors, record_of


class _Ended(BaseException):
    """The older APIs have nothing after their last round that could save the weights."""


def run_ending(
    server_app: Any, context: Context, grid: RecordingGrid, tensors: Tensors, round: int, metrics: Mapping[str, float]
) -> None:
    """Its strategy calls `evaluate_fn`, and returns at once with these weights and the metrics of this site."""

    def start(original: Any, strategy: Any, *args: Any, **named: Any) -> Result:
        result = Result(arrays=record_of(tensors))
        result.evaluate_metrics_clientapp[round] = MetricRecord(dict(metrics))
        evaluate = inspect.signature(original).bind(strategy, *args, **named).arguments.get("evaluate_fn")
        if evaluate is not None and (measured := evaluate(round, result.arrays)) is not None:
            result.evaluate_metrics_serverapp[round] = measured
        return result

    def end(strategy: Any) -> NoReturn:
        strategy.evaluate(round, ndarrays_to_parameters(list(tensors.values())))
        raise _Ended

    with Patches() as patches, contextlib.suppress(_Ended):
        patches.wrap(Strategy, "start", start)
        patches.wrap(Server, "fit", lambda _, server, *__, **___: end(server.strategy))
        patches.wrap(DefaultWorkflow, "__call__", lambda _, __, ___, legacy: end(legacy.strategy))
        server_app(grid, context)
