"""Turns exceptions into the single line that a Model's conditions show, and writes the log."""

import sys
import sysconfig
import traceback
from pathlib import Path

MAX_ERROR_LENGTH = 400


class CodeError(Exception):
    """A mistake whose message is complete: it says what is wrong and how to fix it."""


def log(message: str) -> None:
    """Writes a line to the log of the training pod."""
    print(f"murmuration: {message}", file=sys.stderr, flush=True)


def log_error(error: BaseException) -> None:
    """Writes the traceback to the log, followed by the line that the validator gets."""
    if not isinstance(error, CodeError) or error.__cause__ is not None:
        traceback.print_exception(error)
    log(describe(error))


def describe(error: BaseException) -> str:
    """Describes an error in one line, such as `KeyError at train.py:12: 'label'`."""
    line = " ".join(_explain(error).split())
    # The protocol counts UTF-16 code units, of which some characters need two.
    units = line.encode("utf-16-le", "replace")
    if len(units) <= 2 * MAX_ERROR_LENGTH:
        return units.decode("utf-16-le")
    return units[: 2 * (MAX_ERROR_LENGTH - 3)].decode("utf-16-le", "ignore") + "..."


def _explain(error: BaseException) -> str:
    if isinstance(error, CodeError):
        return str(error)
    if isinstance(error, ModuleNotFoundError) and error.name:
        return (
            f"The Python module {error.name} is not installed{_place(error)}. Install its package in the Python "
            "or the image that runs the code, or add the module to the folder that you train."
        )
    if isinstance(error, SyntaxError) and error.filename:
        line = f":{error.lineno}" if error.lineno else ""
        return f"{type(error).__name__} at {Path(error.filename).name}{line}: {error.msg}. Correct it and train again."
    message = str(error)
    return f"{type(error).__name__}{_place(error)}{': ' if message else ''}{message}"


def _place(error: BaseException) -> str:
    """Names the innermost line of the user's own files, which says more than a line of a library."""
    libraries = (str(Path(__file__).parent), sysconfig.get_path("stdlib"), "<")
    for frame in reversed(traceback.extract_tb(error.__traceback__)):
        is_installed = "site-packages" in frame.filename or "dist-packages" in frame.filename
        if not is_installed and not frame.filename.startswith(libraries):
            return f" at {Path(frame.filename).name}:{frame.lineno}"
    return ""
