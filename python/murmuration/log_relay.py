"""Runs the code as a child process, and gives the validator a copy of all that it prints.

A thread of the code itself would not do: a crash would lose the last lines, which say the most.
"""

import contextlib
import ctypes
import os
import secrets
import signal
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

from .connection import ENDING_VARIABLE, Connection, RefusedError, is_in_pod
from .serving import is_serving

_SEND_SECONDS = 0.5
# While the validator is away, only so much of the newest output waits for it.
_MAX_WAITING_BYTES = 2**20
_PR_SET_PDEATHSIG = 1


def needs_relay() -> bool:
    """The log that the validator keeps is that of the training."""
    return is_in_pod() and not is_serving() and ENDING_VARIABLE not in os.environ


def run_with_relay() -> int:
    """Runs this command again as a child, and returns its exit code as a shell would."""
    relay = _Relay()
    ending = Path(tempfile.gettempdir(), f"murmuration-ending-{secrets.token_hex(8)}")
    child = subprocess.Popen(
        [sys.executable, *sys.orig_argv[1:]],
        env={**os.environ, ENDING_VARIABLE: str(ending)},
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        preexec_fn=_end_with_parent if sys.platform == "linux" else None,
    )

    def pass_on(number: int, _: object) -> None:
        with contextlib.suppress(OSError):
            ending.touch()
        child.send_signal(number)

    for number in (signal.SIGTERM, signal.SIGINT):
        signal.signal(number, pass_on)
    assert child.stdout is not None
    copying = threading.Thread(target=relay.copy, args=(child.stdout.fileno(),), daemon=True)
    sending = threading.Thread(target=relay.keep_sending, daemon=True)
    copying.start()
    sending.start()
    code = child.wait()
    ending.unlink(missing_ok=True)
    # Processes that the code has left behind may keep the pipe open.
    copying.join(1)
    relay.has_ended.set()
    sending.join(2)
    return code if code >= 0 else 128 - code


def _end_with_parent() -> None:
    ctypes.CDLL(None).prctl(_PR_SET_PDEATHSIG, signal.SIGKILL)


class _Relay:
    def __init__(self) -> None:
        self.has_ended = threading.Event()
        self._connection = Connection()
        self._waiting = bytearray()
        self._lock = threading.Lock()

    def copy(self, pipe: int) -> None:
        while data := os.read(pipe, 2**16):
            with contextlib.suppress(OSError):
                sys.stderr.buffer.write(data)
                sys.stderr.buffer.flush()
            with self._lock:
                self._waiting += data
                del self._waiting[:-_MAX_WAITING_BYTES]

    def keep_sending(self) -> None:
        is_last = False
        while not is_last:
            is_last = self.has_ended.wait(_SEND_SECONDS)
            with self._lock:
                data, self._waiting = self._waiting, bytearray()
            # An earlier release keeps no log, and a full volume must not stop the training.
            with contextlib.suppress(RefusedError):
                if data:
                    self._connection.request("POST", "log", [memoryview(data)], is_quiet=True)
