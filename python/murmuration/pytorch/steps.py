"""Follows the steps of every optimizer that trains a model, also of one that is made later or inside a library."""

from collections.abc import Callable, Sequence
from typing import Any

import torch
from torch.optim.optimizer import register_optimizer_step_post_hook, register_optimizer_step_pre_hook

from ..connection import is_in_pod
from ..loop import Loop
from .gradients import on_gradients
from .optimizers import refuse_own_weights
from .optimizing import TorchOptimizing

Hook = Callable[[Any], None]


def follow_steps(
    optimizing: TorchOptimizing, before: Hook | None = None, after: Hook | None = None
) -> Callable[[], bool]:
    """Tells `optimizing` of each step, between the two hooks. Returns a function that says whether one is under way."""
    stepping: Any = None
    is_ours: dict[Any, bool] = {}

    def begin(optimizer: Any, *_: object) -> None:
        nonlocal stepping
        if not is_ours.get(optimizer):
            is_ours[optimizer] = bool(optimizing.trained_by(optimizer))
            if is_ours[optimizer]:
                refuse_own_weights(optimizer)
        # An optimizer may call the step of another one.
        if is_ours[optimizer] and stepping is None:
            if before is not None:
                before(optimizer)
            stepping = optimizer
            optimizing.before_step(optimizer)

    def end(optimizer: Any, *_: object) -> None:
        nonlocal stepping
        if optimizer is stepping:
            stepping = None
            optimizing.after_step(optimizer)
            if after is not None:
                after(optimizer)

    register_optimizer_step_pre_hook(begin)
    register_optimizer_step_post_hook(end)
    return lambda: stepping is not None


def count_steps(
    model: Any, given: Sequence[Any], optimizing: TorchOptimizing, loop: Loop, before_step: Callable[[], None]
) -> None:
    """Lets the steps of a script's own loop end the rounds."""
    counter = _Counter(given, optimizing, loop.start.local_steps)
    needs_seeds = True

    def reseed() -> None:
        """Reseeding at once would give each validator another random_split, if that comes after `join`."""
        nonlocal needs_seeds
        if needs_seeds:
            needs_seeds = False
            loop.reseed()

    def before(optimizer: Any) -> None:
        reseed()
        before_step()
        if optimizing.is_outdated(optimizer):
            loop.miss_optimizer()

    def after(optimizer: Any) -> None:
        nonlocal needs_seeds
        needs_seeds = True
        if counter.counts(optimizer):
            loop.step()

    is_stepping = follow_steps(optimizing, before, after)
    if not is_in_pod():
        return
    on_gradients(model, reseed)

    def watch(_: Any) -> None:
        if not is_stepping():
            optimizing.watch.on_gradient(counts_steps=loop.local_epochs is None)

    for parameter in optimizing.watch.watched:
        parameter.register_hook(torch.utils.hooks.unserializable_hook(watch))


class _Counter:
    """Decides whose steps count: those of the last optimizer that `join` was given, until another takes its place.

    Another one takes it at once if it has some of the same parameters, and otherwise after a round's worth of steps
    in a row. So the discriminator of a GAN does not count, but a second phase that trains other layers does.
    """

    def __init__(self, given: Sequence[Any], optimizing: TorchOptimizing, local_steps: int) -> None:
        self._trained_by = optimizing.trained_by
        self._patience = max(local_steps, 10)
        self._counted = self._given = given[-1] if given else None
        self._beside = list(given[:-1])
        self._uncounted = 0

    def counts(self, optimizer: Any) -> bool:
        if optimizer is self._given and optimizer is not self._counted:
            # The given one is still at work, so the other runs beside it.
            self._beside.append(self._counted)
            self._counted = optimizer
        if optimizer is not self._counted:
            self._uncounted += 1
            is_heir = optimizer not in self._beside and (
                self._counted is None or not self._trained_by(optimizer).isdisjoint(self._trained_by(self._counted))
            )
            if not is_heir and self._uncounted < self._patience:
                return False
            self._counted = optimizer
        self._uncounted = 0
        return True
