"""Finds out what a strategy does with replies, by giving it made-up ones.

Validators can stand in for a strategy that averages by rows, or that then applies one of Flower's server optimizers.
Its class does not tell that, since a subclass may only log, or may weigh by accuracy.
"""

from __future__ import annotations

import zlib
from collections.abc import Callable, Iterable
from types import SimpleNamespace
from typing import Any

import numpy as np
from flwr.app import ArrayRecord, ConfigRecord, Message, MetricRecord, RecordDict
from flwr.common import Code, FitRes, Status, ndarrays_to_parameters, parameters_to_ndarrays

from .records import Tensors, record_of

ServerOptimizer = dict[str, Any]
"""The field `server` of the code protocol. It is empty for a plain average."""

Reply = tuple[Tensors, int, dict[str, float]]
"""Weights, rows and metrics."""
Aggregate = Callable[[int, Tensors, list[Reply]], Tensors | None]

_ROWS = (1, 30, 70, 500)
# Lengths differ this much, so that clipping shows, whatever its limit.
_SCALES = (0.01, 1.0, 0.1, 10.0)
_MIN_ROUNDS = 3
_MAX_REPLIES = 16
# Further rounds are tried, since a strategy may change with the round, but only for so many weights in all.
_MAX_WEIGHTS = 10**7


def optimizer_behind(
    strategy: Any, aggregate: Aggregate, first: Tensors, rounds: int, nodes: int
) -> ServerOptimizer | None:
    """Returns None if the strategy does anything else. Its state is changed. It raises what the strategy raises."""
    names = [name for name, tensor in first.items() if tensor.dtype.kind == "f" and np.isfinite(tensor).all()]
    tolerance = 50 * max(np.finfo(first[name].dtype).eps for name in names) + 1e-4
    size = sum(first[name].size for name in names)
    candidates = [_Reference(settings) for settings in _candidates(strategy)]
    random = np.random.default_rng(0)
    weights = first
    # A strategy may keep only so many replies.
    nodes = max(len(_ROWS), min(nodes, _MAX_REPLIES))
    for round in range(1, max(_MIN_ROUNDS, min(rounds, 100, _MAX_WEIGHTS // max(size, 1))) + 1):
        replies = [_reply(weights, names, (at + round) % len(_ROWS), at, random) for at in range(nodes)]
        before = _flat(weights, names)
        all_rows = sum(rows for _, rows, _ in replies)
        change = sum(rows * (_flat(tensors, names) - before) for tensors, rows, _ in replies) / all_rows
        result = aggregate(round, weights, replies)
        if result is None:
            return None
        found = _flat(result, names) - before
        limit = tolerance * (np.linalg.norm(found) + 0.01 * np.linalg.norm(before))
        candidates = [one for one in candidates if np.linalg.norm(one.step(change, round) - found) <= limit]
        weights = {**first, **{name: result[name].astype(first[name].dtype) for name in names}}
    return candidates[0].settings if candidates else None


def _candidates(strategy: Any) -> Iterable[ServerOptimizer]:
    yield {}
    if hasattr(strategy, "server_momentum"):
        yield {
            "kind": "momentum",
            "rate": float(strategy.server_learning_rate),
            "beta1": float(strategy.server_momentum),
        }
    if hasattr(strategy, "beta_1"):
        numbers = {"rate": strategy.eta, "beta1": strategy.beta_1, "beta2": strategy.beta_2, "tau": strategy.tau}
        for kind in ("adam", "yogi", "adagrad"):
            yield {"kind": kind, **{name: float(value) for name, value in numbers.items()}}


class _Reference:
    """Computes what validators would. See src/validator/learn/loops/common-rounds/weights/server-step.ts."""

    def __init__(self, settings: ServerOptimizer) -> None:
        self.settings = settings
        self._first: Any = 0.0
        self._second: Any = 0.0

    def step(self, change: Any, round: int) -> Any:
        if not self.settings:
            return change
        kind, rate, beta1 = (self.settings[name] for name in ("kind", "rate", "beta1"))
        self._first = beta1 * self._first + (1 if kind == "momentum" else 1 - beta1) * change
        if kind == "momentum":
            return rate * self._first
        beta2, square = self.settings["beta2"], change * change
        if kind == "adam":
            self._second = beta2 * self._second + (1 - beta2) * square
            rate *= (1 - beta2 ** (round + 1)) ** 0.5 / (1 - beta1 ** (round + 1))
        elif kind == "yogi":
            self._second = self._second - (1 - beta2) * square * np.sign(self._second - square)
        else:
            self._second = self._second + square
        return rate * self._first / (np.sqrt(self._second) + self.settings["tau"])


def _flat(tensors: Tensors, names: list[str]) -> Any:
    return np.concatenate([tensors[name].reshape(-1) for name in names], dtype=np.float64)


def _reply(weights: Tensors, names: list[str], place: int, node: int, random: Any) -> Reply:
    def moved(tensor: Any) -> Any:
        scale = _SCALES[node % len(_SCALES)]
        return np.asarray(tensor + scale * random.standard_normal(tensor.shape, np.float32), tensor.dtype)

    tensors = {**weights, **{name: moved(weights[name]) for name in names}}
    return tensors, _ROWS[place], _AnyMetrics(random.random())


class _AnyMetrics(dict[str, float]):
    """Has whatever metric a strategy reads, with another value in each reply."""

    def __init__(self, offset: float) -> None:
        super().__init__()
        self._offset = offset

    def __missing__(self, name: str) -> float:
        return (zlib.crc32(name.encode()) / 2**32 + self._offset) % 1

    def __contains__(self, name: object) -> bool:
        return True

    def get(self, name: str, default: Any = None) -> float:
        return self[name]


def of_message_api(strategy: Any, configure: Callable[[int, ArrayRecord], object], rows_key: str) -> Aggregate:
    def aggregate(round: int, weights: Tensors, replies: list[Reply]) -> Tensors | None:
        configure(round, record_of(weights))
        messages = [_message(reply, node, rows_key) for node, reply in enumerate(replies, 2)]
        arrays, _ = strategy.aggregate_train(round, messages)
        return None if arrays is None else {name: array.numpy() for name, array in arrays.items()}

    return aggregate


def of_legacy_api(strategy: Any) -> Aggregate:
    def aggregate(round: int, weights: Tensors, replies: list[Reply]) -> Tensors | None:
        results = [
            (
                SimpleNamespace(cid=str(node), node_id=node, properties={}),
                FitRes(Status(Code.OK, ""), ndarrays_to_parameters(list(tensors.values())), rows, metrics),
            )
            for node, (tensors, rows, metrics) in enumerate(replies, 2)
        ]
        parameters, _ = strategy.aggregate_fit(round, results, [])
        return None if parameters is None else dict(zip(weights, parameters_to_ndarrays(parameters), strict=True))

    return aggregate


def _message(reply: Reply, node: int, rows_key: str) -> Message:
    tensors, rows, any_metrics = reply

    class Metrics(MetricRecord):  # type: ignore[misc]
        def __getitem__(self, name: str) -> Any:
            return super().__getitem__(name) if name == rows_key else any_metrics[name]

        def __contains__(self, name: object) -> bool:
            return True

    request = Message(RecordDict({"config": ConfigRecord()}), dst_node_id=node, message_type="train")
    return Message(RecordDict({"arrays": record_of(tensors), "metrics": Metrics({rows_key: rows})}), reply_to=request)
