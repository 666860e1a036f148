"""Starts a script as several processes behind one validator, as `torchrun` does for several GPUs."""

import faulthandler
from collections.abc import Sequence
from pathlib import Path

from .connection import is_in_pod
from .script import settings
from .session import Session


def run_ranks(path: Path, arguments: Sequence[str], processes: int) -> int:
    """Runs the script on each rank, and returns the exit code. A rank that fails reports its own error."""
    from torch.distributed import run
    from torch.distributed.elastic.multiprocessing.api import SignalException
    from torch.distributed.elastic.multiprocessing.errors import ChildFailedError

    if is_in_pod():
        # The ranks inherit the settings, so they have them before their process group exists.
        settings()
        # From here on, the first rank has the session and its time limits.
        Session.current().is_closed = True
        faulthandler.cancel_dump_traceback_later()
    # The port 0 is any free one, since the training pods of an embedded cluster share a machine.
    rendezvous = ["--rdzv-backend=c10d", "--rdzv-endpoint=127.0.0.1:0", "--local-addr=127.0.0.1"]
    try:
        run.main([f"--nproc-per-node={processes}", *rendezvous, "-m", "murmuration", "run", str(path), *arguments])
    except ChildFailedError:
        # Its traceback would hide that of the script at the end of the log.
        return 1
    except SignalException as stop:
        return 128 + int(stop.sigval)
    return 0
