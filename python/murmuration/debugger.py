"""What `breakpoint()` does under `murmur simulate`, whose sites share one terminal. One site has it at a time."""

import fcntl
import functools
import os
import pdb
import sys
from typing import Any

from .seeding import SITE_VARIABLE

# The command passes on its own input and output under these numbers.
_INPUT, _OUTPUT = 3, 4


class _Debugger(pdb.Pdb):
    def __init__(self) -> None:
        # Without a buffer, it takes no line that is meant for another site.
        lines: Any = _Lines()
        super().__init__(stdin=lines, stdout=open(_OUTPUT, "w", buffering=1, closefd=False), nosigint=True)  # noqa: SIM115
        self.prompt = f"({os.environ[SITE_VARIABLE]}) "
        self._lock = os.open(os.environ["MURMURATION_DEBUGGER_LOCK"], os.O_CREAT | os.O_RDWR)

    def interaction(self, *given: Any) -> None:
        """The terminal stays with this site while it steps, and until it continues."""
        fcntl.flock(self._lock, fcntl.LOCK_EX)
        super().interaction(*given)

    def set_continue(self) -> None:
        super().set_continue()
        fcntl.flock(self._lock, fcntl.LOCK_UN)


class _Lines:
    def readline(self) -> str:
        with open(_INPUT, "rb", buffering=0, closefd=False) as terminal:
            return terminal.readline().decode(errors="replace")


_debugger = functools.cache(_Debugger)


def stop(*, header: str | None = None) -> None:
    """Stops in the caller, as `pdb.set_trace` does."""
    if header is not None:
        _debugger().message(header)
    _debugger().set_trace(sys._getframe(1))
