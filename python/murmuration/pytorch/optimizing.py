"""The optimizers of a PyTorch model and their schedulers, whether the script has named them or not."""

import gc
import warnings
import zlib
from collections.abc import Mapping, Sequence
from typing import Any

import torch

from ..errors import CodeError, warn
from ..state import can_encode
from .copies import CopyFinder
from .watch import WeightWatch


class TorchOptimizing:
    """See Optimizing. steps.py tells it of each step."""

    def __init__(
        self, model: Any, exchanged: Mapping[str, Any], optimizers: Sequence[Any], keep: Sequence[Any] = ()
    ) -> None:
        for one in keep:
            if not (hasattr(one, "state_dict") and hasattr(one, "load_state_dict")):
                raise CodeError(f"keep has a {type(one).__name__}, which has no state_dict and load_state_dict.")
        self.watch = WeightWatch(list(exchanged.values()))
        self._names = {id(parameter): name for name, parameter in model.named_parameters()}
        self._keep = keep
        self._finders: dict[Any, CopyFinder] = {}
        self._schedulers: dict[Any, list[Any]] = {}
        self._waiting: dict[str, Any] = {}
        """The states of optimizers that the script has not made or used yet."""
        self._stepped: set[Any] = set()
        """The optimizers of the present round."""
        self._stepped_before: list[str] = []
        """Their keys in the last round of a replaced pod, until the first step."""
        self._positions: dict[int, tuple[int, int]] = {}
        """For each scheduler: its step at the end of the last round, and how many that round had."""
        for optimizer in optimizers:
            self._finders[optimizer] = CopyFinder(optimizer)

    def trained_by(self, optimizer: Any) -> set[int]:
        """Returns the ids of the model's parameters that an optimizer has."""
        return {id(one) for group in optimizer.param_groups for one in group["params"]} & self._names.keys()

    def is_outdated(self, optimizer: Any) -> bool:
        """Tells at the first step after a restart whether the last process had replaced this optimizer.

        A script that changes its optimizer in some epoch misses that line when it skips the epoch.
        """
        before, self._stepped_before = self._stepped_before, []
        if not before or optimizer not in self._finders or self._key_of(optimizer) in before:
            return False
        made = {self._key_of(one) for one in gc.get_objects() if issubclass(type(one), torch.optim.Optimizer)}
        return made.isdisjoint(before)

    def before_step(self, optimizer: Any) -> None:
        self._stepped.add(optimizer)
        if optimizer not in self._finders:
            self._replace_others(optimizer)
            self._finders[optimizer] = CopyFinder(optimizer)
        if self._waiting:
            self._restore_optimizer(optimizer)
        self._finders[optimizer].before_step()
        if self._finders[optimizer].keys:
            self.watch.expect_changes()
        self.watch.before_step()

    def after_step(self, optimizer: Any) -> None:
        self._finders[optimizer].look()
        self.watch.after_step()

    def exchanging(self) -> None:
        for finder in self._finders.values():
            finder.look()
        self.watch.before_merge()

    def exchanged(self) -> None:
        self._stepped.clear()
        self.watch.after_merge()

    def are_weights_trained(self, counts_steps: bool) -> bool:
        return self.watch.are_trained(counts_steps)

    def state(self) -> Any:
        optimizers = {
            self._key_of(optimizer): {
                "own": optimizer.state_dict(),
                "copies": finder.keys,
                "schedulers": [self._state_of(one) for one in self.schedulers_of(optimizer)],
            }
            for optimizer, finder in self._finders.items()
        }
        return {
            "optimizers": {**self._waiting, **optimizers},
            "stepped": [self._key_of(one) for one in self._stepped],
            "keep": [one.state_dict() for one in self._keep],
        }

    def restore(self, state: Any) -> None:
        self._waiting = dict(state["optimizers"])
        self._stepped_before = state["stepped"]
        for optimizer in self._finders:
            self._restore_optimizer(optimizer)
        for one, kept in zip(self._keep, state["keep"], strict=True):
            one.load_state_dict(kept)

    def skip(self, rounds: int) -> None:
        schedulers = [one for optimizer in self._finders for one in self.schedulers_of(optimizer)]
        with warnings.catch_warnings():
            warnings.filterwarnings("ignore", "Detected call of `lr_scheduler.step")
            for scheduler in filter(_counts_steps, schedulers):
                position, pace = self._positions.get(id(scheduler), (0, 0))
                for _ in range(rounds * pace):
                    scheduler.step()
                self._positions[id(scheduler)] = (position + rounds * pace, pace)

    def _replace_others(self, optimizer: Any) -> None:
        """An optimizer that a script has replaced, for example to train more layers, need not be kept."""
        trained = self.trained_by(optimizer)
        for other in [one for one in self._finders if not one.state and self.trained_by(one) <= trained]:
            del self._finders[other]

    def _key_of(self, optimizer: Any) -> str:
        names = sorted(self._names[one] for one in self.trained_by(optimizer))
        return f"{type(optimizer).__name__} {zlib.crc32(' '.join(names).encode())}"

    def _restore_optimizer(self, optimizer: Any) -> None:
        state = self._waiting.pop(self._key_of(optimizer), None)
        if state is None:
            return
        optimizer.load_state_dict(state["own"])
        self._finders[optimizer].adopt(state["copies"])
        self._schedulers.pop(optimizer, None)
        schedulers = self.schedulers_of(optimizer)
        if [type(one).__name__ for one in schedulers] != [one["kind"] for one in state["schedulers"]]:
            warn("A replaced pod has begun its schedule again. Make the scheduler before the loop.")
            return
        for scheduler, kept in zip(schedulers, state["schedulers"], strict=True):
            scheduler.load_state_dict({**scheduler.state_dict(), **kept["own"]})
            self._positions[id(scheduler)] = tuple(kept["position"])

    def _state_of(self, scheduler: Any) -> Any:
        position = scheduler.last_epoch if _counts_steps(scheduler) else 0
        self._positions[id(scheduler)] = (position, position - self._positions.get(id(scheduler), (0, 0))[0])
        # Some have a function in their state, which the new one has too.
        own = {name: value for name, value in scheduler.state_dict().items() if can_encode(value)}
        return {"kind": type(scheduler).__name__, "own": own, "position": self._positions[id(scheduler)]}

    def schedulers_of(self, optimizer: Any) -> list[Any]:
        """An optimizer does not know its schedulers. The search takes up to a second, so it is made once."""
        if optimizer not in self._schedulers:
            objects = gc.get_objects()
            # Some classes cannot be hashed.
            kinds = {key for key, kind in {id(type(one)): type(one) for one in objects}.items() if _is_scheduler(kind)}
            found = [one for one in objects if id(type(one)) in kinds and _belongs_to(one, optimizer)]
            parts = {id(part) for one in found for part in getattr(one, "_schedulers", ())}
            whole = (one for one in found if id(one) not in parts)
            self._schedulers[optimizer] = sorted(whole, key=lambda one: type(one).__name__)
        return self._schedulers[optimizer]


def _is_scheduler(kind: Any) -> bool:
    """Those of timm and others have no common base with PyTorch's."""
    methods = ("load_state_dict", "state_dict", "step")
    return all(any(name in vars(base) for base in kind.__mro__) for name in methods) and not issubclass(
        kind, torch.optim.Optimizer
    )


def _belongs_to(scheduler: Any, optimizer: Any) -> bool:
    """It may have a wrapper of the optimizer, which shares its groups."""
    groups: Any = getattr(getattr(scheduler, "__dict__", {}).get("optimizer"), "param_groups", None)
    return bool(groups) and any(one is optimizer.param_groups[0]["params"][0] for one in groups[0]["params"][:1])


def _counts_steps(scheduler: Any) -> bool:
    """The others are told their epoch, or follow a metric."""
    is_on_plateau = isinstance(scheduler, torch.optim.lr_scheduler.ReduceLROnPlateau)
    return isinstance(scheduler, torch.optim.lr_scheduler.LRScheduler) and not is_on_plateau
