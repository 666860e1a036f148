"""Joins a PyTorch loop to the training. PyTorch is imported only when one of these functions is called."""

import os
from collections.abc import Callable, Mapping
from typing import Any

from ..errors import CodeError
from ..loop import Loop
from ..session import Start
from ..tensors import load_weights


class Run:
    """A loop that has joined the training."""

    def __init__(self, loop: Loop) -> None:
        self._loop = loop

    @property
    def round(self) -> int:
        """The present round, counted from 1. Schedules should follow it, since it survives restarts of the pod."""
        return self._loop.round

    @property
    def settings(self) -> Start:
        """The partition, the seed and the config."""
        return self._loop.start

    def shard(self, dataset: Any) -> Any:
        """Returns this validator's part of a dataset that all validators have: one of every `settings.of` rows."""
        from torch.utils.data import IterableDataset, Subset

        index, of = self.settings.index, self.settings.of
        if isinstance(dataset, IterableDataset) or not hasattr(dataset, "__getitem__"):
            raise CodeError(
                f"run.shard needs a dataset with indices, and got {type(dataset).__name__}. "
                "Pass the dataset of a DataLoader, or select rows with run.settings.index and run.settings.of."
            )
        rows = range(index, len(dataset), of)
        if not rows:
            raise CodeError(f"{len(dataset)} rows are too few for {of} validators. Use more rows or fewer validators.")
        # The first dataset is taken to be the one for training. A later one is usually held out.
        if self._loop.rows is None:
            self._loop.rows = len(rows)
        return Subset(dataset, rows)

    def finish(self) -> None:
        """Says that the loop has ended. In a training pod, it answers evaluations and then ends the process."""
        self._loop.finish()


def join(
    model: Any, optimizer: Any, *, evaluate: Callable[[], Mapping[str, Any] | float], rounds: int | None = None
) -> Run:
    """Waits for the first round, and from then on exchanges weights after every `learning.localSteps` steps.

    `evaluate()` measures `model` on this validator's held-out rows, and returns a loss or metrics with a loss. It runs
    in eval mode and without gradients. The training ends with the loop, or after `rounds` rounds.

    Outside a training pod, the loop trains alone.
    """
    from .model import TorchModel

    if not hasattr(optimizer, "register_step_post_hook"):
        raise CodeError(f"join needs an optimizer of PyTorch 2.0 or newer, and got {type(optimizer).__name__}.")
    loop = Loop(TorchModel(model, evaluate), rounds)
    # The wrapper of Accelerate has no hooks of its own.
    getattr(optimizer, "optimizer", optimizer).register_step_post_hook(lambda *_: loop.step())
    return Run(loop)


def load(model: Any, path: str | os.PathLike[str]) -> None:
    """Loads what `murmur pull` has written into a PyTorch model. `path` is model.safetensors or its folder.

    The file has only the tensors that were exchanged, so frozen parameters must already be those of the training.
    """
    from .model import load_into

    load_into(model, load_weights(path), os.fspath(path))
