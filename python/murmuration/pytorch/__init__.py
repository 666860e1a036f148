"""Joins a PyTorch loop to the training. PyTorch is imported only when one of these functions is called."""

import os
from collections.abc import Callable, Mapping
from typing import Any

from ..connection import is_in_pod
from ..loop import Loop
from ..session import Start
from .optimizers import check_parameters, is_of_opacus, plain_optimizer


class Run:
    """A loop that has joined the training."""

    def __init__(self, loop: Loop) -> None:
        self._loop = loop
        self._has_sharded = False

    @property
    def round(self) -> int:
        """The present round, counted from 1. It survives restarts of the pod."""
        return self._loop.round

    @property
    def steps(self) -> int:
        """The number of optimizer steps so far. Schedules should follow it, since it survives restarts of the pod."""
        return self._loop.steps

    @property
    def settings(self) -> Start:
        """The partition, the seed and the config."""
        return self._loop.start

    def shard(self, dataset: Any) -> Any:
        """Returns this validator's part of a dataset that all validators have: one of every `settings.of` rows."""
        from .shards import shard_of

        shard, rows = shard_of(dataset, self.settings.index, self.settings.of)
        # The first dataset is taken to be the one for training. A later one is usually held out.
        if not self._has_sharded:
            self._loop.rows = rows
        self._has_sharded = True
        return shard

    def finish(self) -> None:
        """Says that the loop has ended. In a training pod, it answers evaluations and then ends the process."""
        self._loop.finish()


def join(
    model: Any, optimizer: Any, *, evaluate: Callable[[], Mapping[str, Any] | float], rounds: int | None = None
) -> Run:
    """Waits for the first round, and from then on exchanges weights after every `learning.localSteps` steps.

    `evaluate()` measures `model` on this validator's held-out rows, and returns a loss or metrics with a loss. It runs
    in eval mode and without gradients. The training ends with the loop, or after `rounds` rounds.

    `optimizer` may be a list. Then the steps of the last one count, so put last the one that steps last.

    Outside a training pod, the loop trains alone.
    """
    from .gradients import before_gradients
    from .model import TorchModel, without_opacus

    given = optimizer if isinstance(optimizer, list | tuple) else [optimizer]
    optimizers = [plain_optimizer(one) for one in given]
    # With a plain optimizer, release 0.5.0 has stored the names of the wrapper, and such runs must go on.
    if any(is_of_opacus(one) for one in given):
        model = without_opacus(model)
    exchanged = TorchModel(model, evaluate)
    check_parameters(model, optimizers)
    loop = Loop(exchanged, rounds)
    if is_in_pod():
        # Reseeding at once would give each validator another random_split, if that comes after this call.
        before_gradients(model, optimizers, loop.reseed)
    optimizers[-1].register_step_post_hook(lambda *_: loop.step())
    return Run(loop)


def load(model: Any, path: str | os.PathLike[str], *, check_frozen: bool = True) -> None:
    """Loads what `murmur pull` has written into a PyTorch model. `path` is model.safetensors or its folder.

    The file has only the tensors that were exchanged. The other parameters must be those of the training, which is
    checked unless `check_frozen` is false. If the file is refused, the model stays as it was.
    """
    from .model import load_into

    load_into(model, path, check_frozen)
