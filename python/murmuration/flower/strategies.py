"""Decides which strategies and mods validators can stand in for, and says what has no effect."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from flwr.app import MetricRecord
from flwr.server.strategy import FedAvg as LegacyFedAvg
from flwr.serverapp.strategy import FedAvg

from murmuration.errors import CodeError
from murmuration.protocol import Start

# Flower's strategies wait for this many nodes unless the app asks for more.
DEFAULT_MINIMUM = 2

NO_SECURE_SUM = (
    "but the Model has no learning.secureSum, so validators would see each other's weights. "
    "Train it between three owners or more with murmur network invite --secure-sum, or remove it."
)
SECURE_MODS = ("secagg_mod", "secaggplus_mod")
SECURE_SETTINGS = (
    *("num_shares", "reconstruction_threshold", "max_weight"),
    *("clipping_range", "quantization_range", "modulus_range", "timeout"),
)
NO_SERVER_PRIVACY = (
    "but there is no server that could add the noise of differential privacy: "
    "remove it, or add noise in the ClientApp with LocalDpMod."
)
CLIPPING_MODS = ("fixedclipping_mod", "adaptiveclipping_mod")
ROBUST = {"Krum", "MultiKrum", "Bulyan", "FedMedian", "FedTrimmedAvg"}


@dataclass(frozen=True)
class Api:
    """The names in which the strategies of Flower's two APIs differ."""

    plain: Any
    aggregate: str
    fraction: str
    metric_functions: tuple[str, ...]
    no_metrics: Any


MESSAGE_API = Api(
    FedAvg,
    "aggregate_train",
    "fraction_train",
    ("train_metrics_aggr_fn", "evaluate_metrics_aggr_fn"),
    MetricRecord,
)
LEGACY_API = Api(
    LegacyFedAvg,
    "aggregate_fit",
    "fraction_fit",
    ("fit_metrics_aggregation_fn", "evaluate_metrics_aggregation_fn"),
    dict,
)


def admit_mods(mods: Iterable[Any], secure_sum: bool) -> list[Any]:
    """Returns the mods of a ClientApp that are to run. Refuses those that work only together with a server."""
    admitted = []
    for mod in mods:
        name = getattr(mod, "__name__", "")
        if name in CLIPPING_MODS:
            raise CodeError(f"The ClientApp uses {name}, {NO_SERVER_PRIVACY}")
        if name not in SECURE_MODS:
            admitted.append(mod)
        elif not secure_sum:
            raise CodeError(f"The ClientApp uses {name}, {NO_SECURE_SUM}")
    return admitted


def admit_secure_workflow(workflow: Any, secure_sum: bool) -> str | None:
    """Refuses a workflow of secure aggregation, or says what replaces it. Returns None for any other workflow."""
    if not any(kind.__name__.startswith("SecAgg") for kind in type(workflow).__mro__):
        return None
    name = type(workflow).__name__
    if not secure_sum:
        raise CodeError(f"The ServerApp uses {name}, {NO_SECURE_SUM}")
    settings = ", ".join(one for one in SECURE_SETTINGS if getattr(workflow, one, None) is not None)
    return (
        f"{name} is not called: learning.secureSum adds the weights, clips nothing, and waits for all owners. "
        f"Its settings have no effect: {settings}."
    )


def admit_strategy(strategy: Any, api: Api) -> list[str]:
    """Refuses a strategy that needs a trusted server. Returns sentences on what has no effect."""
    for layer in layers_of(strategy):
        for kind in type(layer).__mro__:
            if kind.__name__.startswith(("DifferentialPrivacy", "DPFedAvg")):
                raise CodeError(f"The ServerApp uses {kind.__name__}, {NO_SERVER_PRIVACY}")

    name, ignored = type(strategy).__name__, []
    if overrides(strategy, api.plain, "aggregate_evaluate"):
        ignored.append(f"{name}.aggregate_evaluate is not called: no server collects the metrics.")
    for fraction in (api.fraction, "fraction_evaluate"):
        if (value := getattr(strategy, fraction, 1)) < 1:
            ignored.append(f"{fraction}={value} has no effect: every validator takes part.")
    for minimum, value in minimums_of(strategy).items():
        if value > DEFAULT_MINIMUM:
            ignored.append(f"{minimum}={value} has no effect: the validators train, however few they are.")
    for function in api.metric_functions:
        # The Message API fills in a function of Flower's where the app gives none.
        given = getattr(strategy, function, None)
        if given is not None and not getattr(given, "__module__", "").startswith("flwr."):
            ignored.append(f"{function} is not called: each validator reports its own metrics.")
    return ignored


def admit_aggregation(name: str, ignore_strategy: bool) -> str:
    """Refuses an aggregation of the app's own, or says that it is left out."""
    if not ignore_strategy:
        raise CodeError(
            f"{name} aggregates in its own way, but validators average their weights. "
            "Use FedAvg, FedProx, FedAvgM, FedAdam, FedYogi or FedAdagrad, or accept the average with "
            "--ignore-strategy (code.ignoreStrategy in a Model)."
        )
    return f"{name} is not called: validators average their weights instead."


def admit_changed_weights(ignore_strategy: bool) -> str:
    """Refuses a strategy that sends other weights than the common ones, or says that this is left out."""
    if not ignore_strategy:
        raise CodeError(
            "The strategy changes the weights that it sends, in configure_train, configure_fit or configure_evaluate, "
            "but all validators go on from the same ones. Change them in the ClientApp, or leave the change out with "
            "--ignore-strategy (code.ignoreStrategy in a Model)."
        )
    return "The strategy's changes to the weights that it sends have no effect."


def admit_choice_of_nodes(start: Start) -> None:
    """Refuses a strategy that leaves this node out, if the node cannot sit out."""
    said = "The strategy leaves nodes out, in configure_train, configure_fit or configure_evaluate"
    if start.secure_sum:
        raise CodeError(f"{said}, but a secure sum of fewer owners would hide less. Let it address all nodes.")


def is_robust(strategy: Any) -> bool:
    """Whether it is one of Flower's defences against poisoned replies."""
    kinds = (kind for layer in layers_of(strategy) for kind in type(layer).__mro__)
    return any(kind.__name__ in ROBUST and kind.__module__.startswith("flwr.") for kind in kinds)


def overrides(instance: Any, plain: Any, method: str) -> bool:
    """Whether a subclass or the instance has replaced a method of the class `plain`."""
    return getattr(getattr(instance, method), "__func__", None) is not getattr(plain, method)


def minimums_of(strategy: Any) -> dict[str, int]:
    """The numbers of nodes for which a strategy waits, such as `min_train_nodes`."""
    return {
        name: value
        for layer in layers_of(strategy)
        for name, value in vars(layer).items()
        if name.startswith("min_") and name.endswith(("_nodes", "_clients")) and isinstance(value, int)
    }


def layers_of(strategy: Any) -> Iterator[Any]:
    """A strategy and those that it wraps."""
    while strategy is not None:
        yield strategy
        strategy = getattr(strategy, "strategy", None)
