"""Selects a validator's rows from a dataset that all validators have."""

import itertools
from collections.abc import Iterator
from typing import Any

from torch.utils.data import IterableDataset, Subset

from ..errors import CodeError


class _StreamShard(IterableDataset):  # type: ignore[misc]
    def __init__(self, dataset: Any, index: int, of: int) -> None:
        self.dataset = dataset
        self._index = index
        self._of = of

    def __iter__(self) -> Iterator[Any]:
        return itertools.islice(self.dataset, self._index, None, self._of)

    def __len__(self) -> int:
        """Raises TypeError if the dataset has no length, as it would itself."""
        return len(range(self._index, len(self.dataset), self._of))


def shard_of(dataset: Any, index: int, of: int) -> tuple[Any, int | None]:
    """Returns one of every `of` rows, and their number if it is known."""
    is_stream = isinstance(dataset, IterableDataset)
    if not is_stream and not hasattr(dataset, "__getitem__"):
        raise CodeError(
            f"run.shard needs a dataset, and got {type(dataset).__name__}. "
            "Pass the dataset of a DataLoader, or select rows with run.settings.index and run.settings.of."
        )
    if is_stream and not hasattr(dataset, "__len__"):
        return _StreamShard(dataset, index, of), None
    rows = range(index, len(dataset), of)
    if not rows:
        raise CodeError(f"{len(dataset)} rows are too few for {of} validators. Use more rows or fewer validators.")
    return _StreamShard(dataset, index, of) if is_stream else Subset(dataset, rows), len(rows)
