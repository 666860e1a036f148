"""Under torchrun, the first rank speaks to the validator, and shares each task with the others."""

import atexit
import contextlib
import functools
import os
from collections.abc import Mapping
from datetime import timedelta
from typing import Any, TypeVar

import numpy as np

from .errors import CodeError
from .tensors import Weights

T = TypeVar("T")


class Ranks:
    """A process that has no other ranks. All ranks must call the methods in the same order."""

    is_first = True
    is_alone = True

    def share(self, value: T) -> T:
        """Returns the value of the first rank."""
        return value

    def share_weights(self, weights: Weights, shapes: Mapping[str, tuple[int, ...]]) -> Weights:
        """Returns the weights of the first rank."""
        return weights

    def gather(self, value: T) -> list[T]:
        """Returns the values of all ranks."""
        return [value]

    def close(self) -> None:
        """Ends the threads of the connection to the other ranks. No other method may follow."""


class _TorchRanks(Ranks):
    is_alone = False

    def __init__(self) -> None:
        import torch.distributed as distributed

        if not distributed.is_initialized():
            raise CodeError(
                "The script runs as several processes. Call torch.distributed.init_process_group before you use "
                "murmuration, and wrap the model in DistributedDataParallel."
            )
        self.is_first = distributed.get_rank() == 0
        self._distributed = distributed
        # The wait for a task can outlast the timeout of the user's group, and should not keep GPUs busy.
        self._group = distributed.new_group(backend="gloo", timeout=timedelta(days=365))

    def share(self, value: T) -> T:
        values = [value]
        self._distributed.broadcast_object_list(values, src=0, group=self._group)
        return values[0]

    def share_weights(self, weights: Weights, shapes: Mapping[str, tuple[int, ...]]) -> Weights:
        import torch

        shared = weights if self.is_first else {name: np.empty(shape, np.float32) for name, shape in shapes.items()}
        for name in shapes:
            self._distributed.broadcast(torch.from_numpy(shared[name]), src=0, group=self._group)
        return shared

    def gather(self, value: T) -> list[T]:
        values: list[Any] = [None] * self._distributed.get_world_size()
        self._distributed.all_gather_object(values, value, group=self._group)
        return values

    def close(self) -> None:
        # The script may have destroyed all groups. The threads end only with the last reference.
        with contextlib.suppress(ValueError):
            self._distributed.destroy_process_group(self._group)
        del self._group


_torch_ranks = functools.cache(_TorchRanks)


def ranks_of_process() -> Ranks:
    """Returns the ranks of this moment. Lightning starts further ones only in `fit`."""
    return _torch_ranks() if int(os.environ.get("WORLD_SIZE", "1")) > 1 else Ranks()


@atexit.register
def _close_ranks() -> None:
    """A thread of Gloo that frees a tensor while Python shuts down aborts its rank, and torchrun then kills the others.

    It is registered on import, so that it runs after the handlers that report how the script has ended.
    """
    if _torch_ranks.cache_info().currsize > 0:
        _torch_ranks().close()
