"""Runs the ServerApp once against nodes that never answer, to learn what it would send.

The ServerApp has what the ClientApp lacks: the first weights, the number of rounds, and the config
of each round. It evaluates nothing here, and is stopped when its strategy returns for the last time.
"""

from __future__ import annotations

import contextlib
import inspect
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Any, NoReturn

import numpy as np
from flwr.app import ArrayRecord, ConfigRecord, Context
from flwr.common import ndarrays_to_parameters
from flwr.server import Server
from flwr.server.workflow import DefaultWorkflow
from flwr.serverapp.strategy import Result, Strategy

from murmuration.errors import CodeError, describe, describe_in_full, log, warn
from murmuration.protocol import Start

from .aggregation import Aggregate, ServerOptimizer, of_legacy_api, of_message_api, optimizer_behind
from .callers import may_start_again
from .grid import NO_STRATEGY, RecordingGrid
from .patches import Patches
from .records import Instruction, Tensors, are_equal, record_of
from .strategies import (
    LEGACY_API,
    MESSAGE_API,
    Api,
    admit_aggregation,
    admit_changed_weights,
    admit_choice_of_nodes,
    admit_secure_workflow,
    admit_strategy,
    is_robust,
    layers_of,
    minimums_of,
    overrides,
)

NO_FINAL_SAVE = (
    "What the ServerApp does after its last round, such as saving the model, does not run: "
    "get the weights with murmur pull."
)

CentralEvaluation = Callable[[int, Tensors], Mapping[str, Any] | None]


@dataclass(frozen=True)
class Plan:
    """What the ServerApp would send to one node. The instructions are kept by round."""

    first_weights: Tensors
    train: dict[int, Instruction]
    evaluate: dict[int, Instruction]
    # The rounds in which the strategy leaves this node out, and whether it lets only others evaluate.
    idle_rounds: frozenset[int]
    only_others_evaluate: bool
    # The metric in which the ClientApp reports its number of rows.
    rows_key: str
    ignored: tuple[str, ...]
    server: ServerOptimizer
    # The name and the function of what the ServerApp would evaluate itself.
    central: tuple[str, CentralEvaluation] | None


class _Rehearsed(BaseException):
    """Ends the ServerApp before it saves a model that was never trained."""


def rehearse(server_app: Any, context: Context, grid: RecordingGrid, start: Start) -> Plan:
    """Records the rounds of a ServerApp, or refuses it with a `CodeError`."""
    with Patches() as patches, contextlib.suppress(_Rehearsed):
        hooks = _Hooks(grid, start, patches)
        # Flower would log rounds in which all nodes fail.
        patches.silence_flower()
        try:
            server_app(grid, context)
        except Exception as error:
            if isinstance(error, CodeError) or not hooks.has_returned:
                raise
            why = describe_in_full(error)
            log(f"The lines after the strategy need its results, which a rehearsal does not have: {why}")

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
    if grid.changes_weights:
        hooks.ignored.append(admit_changed_weights(start.ignore_strategy))
    idle = frozenset(round for round in grid.train if ("train", round) not in grid.addressed)
    only_others_evaluate = bool(grid.evaluate) and not any(kind == "evaluate" for kind, _ in grid.addressed)
    if idle or only_others_evaluate:
        admit_choice_of_nodes(start)
    ignored = tuple(dict.fromkeys(hooks.ignored))
    sent = (grid.first_weights, grid.train, grid.evaluate, idle, only_others_evaluate)
    return Plan(*sent, hooks.rows_key, ignored, hooks.server, hooks.central)


class _Hooks:
    """Wraps the three methods with which an app can run a strategy."""

    def __init__(self, grid: RecordingGrid, start: Start, patches: Patches) -> None:
        self.ignored: list[str] = []
        self.rows_key = "num_examples"
        self.server: ServerOptimizer = {}
        self.central: tuple[str, CentralEvaluation] | None = None
        self.has_returned = False
        self._grid = grid
        self._start = start
        self._patches = patches
        self._is_running = False
        self._returned: Tensors | None = None
        patches.wrap(Strategy, "start", self._start_strategy)
        patches.wrap(Server, "fit", self._fit_server)
        patches.wrap(DefaultWorkflow, "__call__", self._run_workflow)

    def _start_strategy(self, original: Any, strategy: Any, *args: Any, **named: Any) -> Result:
        call = inspect.signature(original).bind(strategy, *args, **named)
        # The start of a subclass may call that of its parent, which is wrapped too.
        if self._is_running:
            return original(*call.args, **call.kwargs)
        self._is_running, self.has_returned = True, False
        self._check_continued(call.arguments.get("initial_arrays"))
        self.rows_key = getattr(strategy, "weighted_by_key", "num-examples")
        if overrides(strategy, Strategy, "start"):
            self.ignored.append(f"{type(strategy).__name__}.start gets no results: only its messages are used.")
        if (evaluate := call.arguments.get("evaluate_fn")) is not None:
            call.arguments["evaluate_fn"] = None
            self.central = ("evaluate_fn", lambda round, tensors: evaluate(round, record_of(tensors)))
        with self._adopting(strategy, MESSAGE_API, lambda tensors: (record_of(tensors), None)) as patches:
            patches.replace(strategy, "aggregate_evaluate", lambda *_, **__: None)
            original(*call.args, **call.kwargs)

        def configure(round: int, arrays: ArrayRecord) -> object:
            config = call.arguments.get("train_config") or ConfigRecord()
            with self._addressing_all(strategy, MESSAGE_API):
                return strategy.configure_train(round, arrays, config.copy(), self._grid)

        self._admit_aggregation(strategy, MESSAGE_API, of_message_api(strategy, configure, self.rows_key))
        if self._grid.first_weights is None or not may_start_again():
            raise _Rehearsed
        self._is_running, self.has_returned = False, True
        self._returned = self._made_up_result()
        return Result(arrays=record_of(self._returned))

    def _check_continued(self, arrays: ArrayRecord | None) -> None:
        """A further start must go on with the result of the one before, as the rounds of validators do."""
        if self._returned is None:
            return
        given = {name: array.numpy() for name, array in (arrays or {}).items()}
        if not are_equal(given, self._returned):
            raise CodeError(
                "The ServerApp starts a strategy again with other weights than the last one has returned, but "
                "validators train one model from round to round. Start it once, with all rounds."
            )

    def _fit_server(self, original: Any, server: Any, *args: Any, **named: Any) -> NoReturn:
        if self._grid.has_strategy:
            original(server, *args, **named)
            raise _Rehearsed
        for method in ("fit", "fit_round"):
            if overrides(server, Server, method):
                name = f"{type(server).__name__}.{method}"
                admit_aggregation(name, self._start.ignore_strategy)
                self.ignored.append(f"{name} gets no results: only its messages are used.")
        self._run_legacy(server.strategy, lambda: original(server, *args, **named))

    def _run_workflow(self, original: Any, workflow: Any, grid: Any, context: Any) -> NoReturn:
        if (replaced := admit_secure_workflow(workflow.fit_workflow, self._start.secure_sum)) is not None:
            self.ignored.append(replaced)
            # Owners of a joint network get no list of what has no effect.
            warn(replaced)
            self._patches.replace(workflow, "fit_workflow", DefaultWorkflow().fit_workflow)
        if self._grid.has_strategy:
            original(workflow, grid, context)
            raise _Rehearsed
        if workflow.fit_workflow is not DefaultWorkflow().fit_workflow:
            self.ignored.append(admit_aggregation("fit_workflow", self._start.ignore_strategy))
            self._patches.replace(workflow, "fit_workflow", DefaultWorkflow().fit_workflow)
        if may_start_again():
            raise CodeError(
                "The ServerApp runs its workflow in a loop. Run it once, with all rounds in its ServerConfig."
            )
        self.ignored.append(NO_FINAL_SAVE)
        self._run_legacy(context.strategy, lambda: original(workflow, grid, context))

    def _run_legacy(self, strategy: Any, run: Callable[[], object]) -> NoReturn:
        def evaluate(round: int, tensors: Tensors) -> Mapping[str, Any] | None:
            result = strategy.evaluate(round, ndarrays_to_parameters(list(tensors.values())))
            return None if result is None else {**result[1], "loss": result[0]}

        if getattr(strategy, "evaluate_fn", None) is not None:
            self.central = ("evaluate_fn", evaluate)
        elif overrides(strategy, LEGACY_API.plain, "evaluate"):
            self.central = (f"{type(strategy).__name__}.evaluate", evaluate)
        adopting = self._adopting(strategy, LEGACY_API, lambda one: (ndarrays_to_parameters(list(one.values())), {}))
        with adopting as patches, contextlib.suppress(_Rehearsed):
            patches.replace(strategy, "evaluate", lambda *_, **__: None)
            patches.replace(strategy, "aggregate_evaluate", lambda *_, **__: (None, {}))
            run()
        self._admit_aggregation(strategy, LEGACY_API, of_legacy_api(strategy))
        raise _Rehearsed

    def _adopting(self, strategy: Any, api: Api, as_result: Callable[[Tensors], object]) -> Patches:
        """Admits a strategy, lets it address all nodes, and counts its rounds."""
        self.ignored += admit_strategy(strategy, api)
        self._grid.has_strategy = True
        # The strategy would wait for ever for nodes that the grid lacks.
        self._grid.nodes = max([self._grid.nodes, *minimums_of(strategy).values()])

        def finish_round(*_: Any, **__: Any) -> object:
            self._grid.finished_rounds += 1
            return as_result(self._made_up_result())

        patches = self._addressing_all(strategy, api)
        patches.replace(strategy, api.aggregate, finish_round)
        return patches

    def _made_up_result(self) -> Tensors:
        """Weights other than the first ones, which show whether the strategy sends what it has got."""
        grid = self._grid
        grid.given = grid.given or {name: _moved(one) for name, one in (grid.first_weights or {}).items()}
        return grid.given

    def _addressing_all(self, strategy: Any, api: Api) -> Patches:
        patches = Patches()
        for layer in layers_of(strategy):
            for name in vars(layer).keys() & {api.fraction, "fraction_evaluate"}:
                patches.replace(layer, name, 1.0)
        return patches

    def _admit_aggregation(self, strategy: Any, api: Api, aggregate: Aggregate) -> None:
        first, name = self._grid.first_weights, f"{type(strategy).__name__}.{api.aggregate}"
        if first is None or not any(one.dtype.kind == "f" for one in first.values()):
            return
        is_own = overrides(strategy, api.plain, api.aggregate)
        if self.server and self._returned is not None:
            raise CodeError(
                "The ServerApp starts a strategy with a server optimizer twice. Start it once, with all rounds."
            )
        if not is_own:
            return
        # With that flag, release 0.5.0 has averaged, and Models of it must go on.
        if self._start.ignore_strategy:
            self.ignored.append(admit_aggregation(name, True))
            return
        # With few replies, these may keep all of them.
        if is_robust(strategy):
            admit_aggregation(name, False)
        try:
            with Patches() as patches:
                # It only combines metrics, and may need such of a kind that the made-up ones are not.
                for function in (one for one in api.metric_functions if getattr(strategy, one, None) is not None):
                    patches.replace(strategy, function, lambda *_: api.no_metrics())
                server = optimizer_behind(strategy, aggregate, first, len(self._grid.train), self._grid.nodes)
        except Exception as error:
            why = describe(error)[:120]
            raise CodeError(
                f"{name} fails on made-up replies, so it is unknown whether it averages ({why}). "
                "If it does, add --ignore-strategy (code.ignoreStrategy in a Model)."
            ) from error
        if server is None or (server and self._returned is not None):
            admit_aggregation(name, False)
        self.server = server or {}
        if not getattr(strategy, api.aggregate).__module__.startswith("flwr."):
            self.ignored.append(f"{name} logs and saves nothing: the validators compute its result themselves.")


def _moved(tensor: Any) -> Any:
    return np.asarray(tensor + 0.5, tensor.dtype) if tensor.dtype.kind == "f" else tensor
