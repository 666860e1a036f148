"""Finds out whether this process computes on a GPU. It imports no framework that the code has not imported."""

import re
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

_DRIVER = re.compile(r"/lib(cuda|amdhip64|ze_loader)\.so")


def _torch_uses_gpu(torch: Any) -> bool:
    backends = [getattr(torch, name, None) for name in ("cuda", "xpu")]
    return any(one is not None and one.is_initialized() and one.max_memory_allocated() > 0 for one in backends)


_CHECKS: dict[str, Callable[[Any], bool]] = {
    "torch": _torch_uses_gpu,
    "jax": lambda jax: any(one.platform != "cpu" for array in jax.live_arrays() for one in array.devices()),
    "tensorflow": lambda tensorflow: bool(tensorflow.config.get_visible_devices("GPU")),
    "cupy": lambda cupy: cupy.get_default_memory_pool().total_bytes() > 0,
}


def uses_gpu() -> bool | None:
    """Returns None if that cannot be told. Without a known framework, having loaded a driver counts as use."""
    try:
        answers = [check(sys.modules[name]) for name, check in _CHECKS.items() if name in sys.modules]
        return any(answers) if answers else _DRIVER.search(Path("/proc/self/maps").read_text()) is not None
    except Exception:
        # A framework that cannot answer must not end the training.
        return None
