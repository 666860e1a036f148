"""Keeps the allocator from returning the memory of each round to the system."""

import contextlib
import ctypes

_TRIM_THRESHOLD, _MMAP_THRESHOLD = -1, -3
_LARGEST_MMAP_THRESHOLD = 32 * 2**20
_SMALL_BYTES = 4 * 2**20
_MOST_KEPT_BYTES = 2**30


def keep_freed_memory(weights_bytes: int) -> None:
    """A round makes and frees several copies of the weights, and page faults would take longer than the copying."""
    if weights_bytes <= _SMALL_BYTES:
        return
    # Only glibc has the function.
    with contextlib.suppress(AttributeError):
        mallopt = ctypes.CDLL(None).mallopt
        mallopt(_MMAP_THRESHOLD, _LARGEST_MMAP_THRESHOLD)
        mallopt(_TRIM_THRESHOLD, min(4 * weights_bytes + 2 * _LARGEST_MMAP_THRESHOLD, _MOST_KEPT_BYTES))
