"""What all scripts share: their settings, their restart when these change, and the report of their end."""

import atexit
import json
import multiprocessing
import os
import sys
from dataclasses import asdict, replace
from types import TracebackType
from typing import NoReturn

from .connection import is_in_pod
from .errors import CodeError, describe, log, warn
from .ranks import ranks_of_process
from .serving.channel import is_serving, serving_settings
from .session import Session, Start, start_of

ALONE = "There is no validator, so this script trains alone. Use murmur train to run it on a fleet."

CHANGED = "The partition, the seed or the config has changed"

# Child processes, such as the workers of a DataLoader, find the settings there. If one of them asked the validator,
# its session would replace that of the script.
_SETTINGS_VARIABLE = "MURMURATION_SETTINGS"

# The script may change both, and a restart must begin as the first start did.
_FIRST_FOLDER = os.getcwd()
_FIRST_ENVIRONMENT = dict(os.environ)


def settings() -> Start:
    """Returns this validator's partition, the seed and the config. Call it before you load the rows.

    It waits for the validator. Outside a training pod, it returns partition 0 of 1, the seed 0 and no config.
    If you start torchrun yourself, all ranks must call it, after `init_process_group`.
    """
    if not is_in_pod():
        return Start()
    start = known_settings()
    if start is None:
        ranks = ranks_of_process()
        if is_serving():
            start = replace(start_of(serving_settings()), serving=True)
        else:
            start = ranks.share(script_session().start if ranks.is_first else Start())
        os.environ[_SETTINGS_VARIABLE] = json.dumps(asdict(start))
    return start


def known_settings() -> Start | None:
    """Returns the settings if this process or its parent has asked for them."""
    text = os.environ.get(_SETTINGS_VARIABLE)
    return None if text is None else Start(**json.loads(text))


def script_session() -> Session:
    """Returns the session of this script, once it has a task. From then on, the validator learns why it ends."""
    is_first_call = Session.latest is None
    session = Session.current()
    if is_first_call:
        _report_end(session)
    session.begin()
    if session.is_closed:
        raise SystemExit(0)
    return session


def needs_restart(old: Start, new: Start) -> bool:
    """Tells whether a script may have loaded its rows or built its model with settings that no longer hold."""
    names = ("seed", "index", "of", "config", "node_config", "privacy")
    return any(getattr(old, name) != getattr(new, name) for name in names)


def restart(why: str = CHANGED, **variables: str) -> NoReturn:
    """Runs the script again in this process. The validator has the weights and the state."""
    log(f"{why}, so the script starts again.")
    # The workers of a DataLoader would outlive it, since they end only when their parent's process ID is gone.
    for child in multiprocessing.active_children():
        child.terminate()
    sys.stdout.flush()
    os.chdir(_FIRST_FOLDER)
    os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], {**_FIRST_ENVIRONMENT, **variables})


def end_after_training(error: BaseException | None = None) -> bool:
    """Ends the task `finish`, if the script has got it. An error in its last lines cannot harm the weights any more."""
    session = Session.latest
    if session is None or session.is_closed or session.task.do != "finish":
        return False
    if error is not None:
        line = describe(error)
        warn(f"The code has failed after its last round, so it may not have saved all its files: {line}")
    session.answer_finish()
    if not session.is_closed and os.environ.get("WORLD_SIZE", "1") == "1":
        restart("The validator needs the code once more")
    session.is_closed = True
    return True


def _report_end(session: Session) -> None:
    """Covers scripts that are started without `python -m murmuration run`."""
    print_error = sys.excepthook
    process = os.getpid()

    def report_error(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
        print_error(kind, error, trace)
        if isinstance(error, Exception) and not end_after_training(error):
            session.fail(error)
        session.is_closed = True

    def report_exit() -> None:
        if not session.is_closed and os.getpid() == process and not end_after_training():
            message = "The script ended before the training did. End it with run.finish() or murmuration.serve()."
            log(message)
            session.fail(CodeError(message))

    sys.excepthook = report_error
    atexit.register(report_exit)
