"""Runs the ServerApp once against nodes that never answer, to learn what it would send.

The ServerApp has what the ClientApp lacks: the first weights, the number of rounds, and the config
of each round. It aggregates and evaluates nothing here, and is stopped when its strategy returns.
"""

from __future__ import annotations

import contextlib
import functools
import inspect
import logging
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, NoReturn
from unittest.mock import patch

from flwr.app import Context
from flwr.server import Server
from flwr.server.workflow import DefaultWorkflow
from flwr.serverapp.strategy import Strategy

from murmuration.errors import CodeError

from .grid import NO_STRATEGY, RecordingGrid
from .records import Instruction, Tensors
from .strategies import (
    LEGACY_API,
    MESSAGE_API,
    NO_SECURE_AGGREGATION,
    Api,
    admit_aggregation,
    admit_strategy,
    layers_of,
    minimums_of,
    overrides,
)

NO_CENTRAL_EVALUATION = "evaluate_fn is not called: each validator evaluates on its own rows."
NO_FINAL_SAVE = (
    "What the ServerApp does after its last round, such as saving the model, does not run: "
    "get the weights with murmur pull."
)


@dataclass(frozen=True)
class Plan:
    """What the ServerApp would send to one node. The instructions are kept by round."""

    first_weights: Tensors
    train: dict[int, Instruction]
    evaluate: dict[int, Instruction]
    # The metric in which the ClientApp reports its number of rows.
    rows_key: str
    ignored: tuple[str, ...]


class _Rehearsed(BaseException):
    """Ends the ServerApp before it saves a model that was never trained."""


def rehearse(server_app: Any, context: Context, grid: RecordingGrid, ignore_strategy: bool) -> Plan:
    """Records the rounds of a ServerApp, or refuses it with a `CodeError`."""
    with contextlib.ExitStack() as patches, contextlib.suppress(_Rehearsed):
        hooks = _Hooks(grid, ignore_strategy, patches)
        hooks.install()
        # Flower would log rounds in which all nodes fail.
        logger = logging.getLogger("flwr")
        patches.callback(logger.setLevel, logger.level)
        logger.setLevel(logging.ERROR)
        server_app(grid, context)

    if grid.refusal is not None:
        raise grid.refusal
    if not grid.has_strategy:
        raise CodeError(NO_STRATEGY)
    if grid.first_weights is None or not grid.train:
        raise CodeError("The ServerApp asks no node to train: give it at least one round.")
    if len(grid.train) != grid.finished_rounds:
        raise CodeError(
            "The strategy does not train and aggregate once in each round, which validators do: use FedAvg or FedProx."
        )
    if not grid.evaluate:
        raise CodeError(
            "The ServerApp asks no node to evaluate, but validators need a loss to vote: "
            "use FedAvg or FedProx, and let the ClientApp evaluate."
        )
    ignored = tuple(dict.fromkeys(hooks.ignored))
    return Plan(grid.first_weights, grid.train, grid.evaluate, hooks.rows_key, ignored)


class _Hooks:
    """Wraps the three methods with which an app can run a strategy."""

    def __init__(self, grid: RecordingGrid, ignore_strategy: bool, patches: contextlib.ExitStack) -> None:
        self.ignored: list[str] = []
        self.rows_key = "num_examples"
        self._grid = grid
        self._ignore_strategy = ignore_strategy
        self._patches = patches

    def install(self) -> None:
        self._wrap(Strategy, "start", self._start_strategy)
        self._wrap(Server, "fit", self._fit_server)
        self._wrap(DefaultWorkflow, "__call__", self._run_workflow)

    def _start_strategy(self, original: Any, strategy: Any, *args: Any, **named: Any) -> NoReturn:
        # The start of a subclass may call that of its parent, which is wrapped too.
        if not self._grid.has_strategy:
            self._adopt(strategy, MESSAGE_API, no_result=(None, None))
            self._replace(strategy, "aggregate_evaluate", lambda *_, **__: None)
            self.rows_key = getattr(strategy, "weighted_by_key", "num-examples")
            if overrides(strategy, Strategy, "start"):
                name = type(strategy).__name__
                self.ignored.append(f"{name}.start gets no results: only its messages are used.")
        call = inspect.signature(original).bind(strategy, *args, **named)
        if call.arguments.get("evaluate_fn") is not None:
            call.arguments["evaluate_fn"] = None
            self.ignored.append(NO_CENTRAL_EVALUATION)
        original(*call.args, **call.kwargs)
        self.ignored.append(NO_FINAL_SAVE)
        raise _Rehearsed

    def _fit_server(self, original: Any, server: Any, *args: Any, **named: Any) -> NoReturn:
        if not self._grid.has_strategy:
            self._adopt_legacy(server.strategy)
            for method in ("fit", "fit_round"):
                if overrides(server, Server, method):
                    name = f"{type(server).__name__}.{method}"
                    admit_aggregation(name, self._ignore_strategy)
                    self.ignored.append(f"{name} gets no results: only its messages are used.")
        original(server, *args, **named)
        raise _Rehearsed

    def _run_workflow(self, original: Any, workflow: Any, grid: Any, context: Any) -> NoReturn:
        for kind in type(workflow.fit_workflow).__mro__:
            if kind.__name__.startswith("SecAgg"):
                raise CodeError(f"The ServerApp uses {kind.__name__}, {NO_SECURE_AGGREGATION}")
        if not self._grid.has_strategy:
            self._adopt_legacy(context.strategy)
            if workflow.fit_workflow is not DefaultWorkflow().fit_workflow:
                self.ignored.append(admit_aggregation("fit_workflow", self._ignore_strategy))
                self._replace(workflow, "fit_workflow", DefaultWorkflow().fit_workflow)
        original(workflow, grid, context)
        self.ignored.append(NO_FINAL_SAVE)
        raise _Rehearsed

    def _adopt_legacy(self, strategy: Any) -> None:
        self._adopt(strategy, LEGACY_API, no_result=(None, {}))
        if getattr(strategy, "evaluate_fn", None) is not None:
            self.ignored.append(NO_CENTRAL_EVALUATION)
        elif overrides(strategy, LEGACY_API.plain, "evaluate"):
            name = type(strategy).__name__
            self.ignored.append(f"{name}.evaluate is not called: validators evaluate on their own.")
        self._replace(strategy, "evaluate", lambda *_, **__: None)
        self._replace(strategy, "aggregate_evaluate", lambda *_, **__: (None, {}))

    def _adopt(self, strategy: Any, api: Api, no_result: object) -> None:
        """Admits a strategy, lets it address all nodes, and counts its rounds."""
        self.ignored += admit_strategy(strategy, api, self._ignore_strategy)
        self._grid.has_strategy = True
        # The strategy would wait for ever for nodes that the grid lacks.
        self._grid.nodes = max([self._grid.nodes, *minimums_of(strategy).values()])
        for layer in layers_of(strategy):
            for name in vars(layer).keys() & {api.fraction, "fraction_evaluate"}:
                self._replace(layer, name, 1.0)

        def finish_round(*_: Any, **__: Any) -> object:
            self._grid.finished_rounds += 1
            return no_result

        self._replace(strategy, api.aggregate, finish_round)

    def _wrap(self, kind: type[Any], method: str, hook: Callable[..., NoReturn]) -> None:
        """Lets `hook` run in place of a method, also where subclasses override it."""
        if (original := vars(kind).get(method)) is not None:

            @functools.wraps(original)
            def wrapper(*args: Any, **named: Any) -> NoReturn:
                hook(original, *args, **named)

            self._replace(kind, method, wrapper)
        for subclass in kind.__subclasses__():
            self._wrap(subclass, method, hook)

    def _replace(self, owner: object, name: str, value: object) -> None:
        self._patches.enter_context(patch.object(owner, name, value))
