"""Turns exceptions into the single line that a Model's conditions show, and writes the log."""

import sys
import sysconfig
import traceback
from pathlib import Path

MAX_ERROR_LENGTH = 400

# By their kind, until the validator has them.
_warnings: dict[str, str | None] = {}


class CodeError(Exception):
    """A mistake whose message is complete: it says what is wrong and how to fix it.

    The message goes to the Model's status. What the code itself has said can quote a row, and belongs in `quote`.
    """

    def __init__(self, message: str, *, quote: object = None) -> None:
        super().__init__(message)
        self.quote = quote


def log(message: str) -> None:
    """Writes a line to the log of the training pod."""
    print(f"murmuration: {message}", file=sys.stderr, flush=True)


def warn(message: str, kind: str | None = None) -> None:
    """Tells the user of something that may make the result differ from what is expected. `murmur train` prints it.

    Of several warnings of one `kind`, only the first is printed there, and the log has the others.
    """
    if kind is not None or message not in _warnings:
        log(f"Warning: {message}")
    _warnings.setdefault(kind or message, _one_line(message))


def take_warnings(most: int) -> list[str]:
    """Returns warnings that were not returned before."""
    kinds = [kind for kind, message in _warnings.items() if message is not None][:most]
    taken = [str(_warnings[kind]) for kind in kinds]
    _warnings.update(dict.fromkeys(kinds))
    return taken


def log_error(error: BaseException) -> None:
    """Writes the traceback to the log, followed by the error in one line."""
    if not isinstance(error, CodeError) or error.__cause__ is not None:
        traceback.print_exception(error)
    log(describe_in_full(error))


def describe(error: BaseException) -> str:
    """Describes an error for the validator, such as `KeyError at train.py:12`. Its text can quote a private row."""
    start, quote = _explain(error)
    return _one_line(f"{start}. Only the log of the code has its text." if quote else start)


def describe_in_full(error: BaseException) -> str:
    """Describes an error for the owner of the rows alone, such as `KeyError at train.py:12: 'label'`."""
    start, quote = _explain(error)
    return _one_line(f"{start}: {quote}" if quote else start)


def _one_line(text: str) -> str:
    line = " ".join(text.split())
    # The protocol counts UTF-16 code units, of which some characters need two.
    units = line.encode("utf-16-le", "replace")
    if len(units) <= 2 * MAX_ERROR_LENGTH:
        return units.decode("utf-16-le")
    return units[: 2 * (MAX_ERROR_LENGTH - 3)].decode("utf-16-le", "ignore") + "..."


def _explain(error: BaseException) -> tuple[str, str]:
    """Returns what anybody may read, and the text that the code has given to the error."""
    if isinstance(error, CodeError):
        return str(error), "" if error.quote is None else str(error.quote)
    if isinstance(error, ModuleNotFoundError) and "." in (error.name or ""):
        return f"The Python module {error.name} is missing{_place(error)}. Check the release of its package.", ""
    if isinstance(error, ModuleNotFoundError) and error.name:
        return (
            f"The Python module {error.name} is not installed{_place(error)}. Install its package in the Python "
            "or the image that runs the code, or add the module to the folder that you train. "
            "If it is in a folder above the script, name that with --root. The PYTHONPATH of an image does not count."
        ), ""
    # Parsers of data raise it too, such as ast.literal_eval.
    if isinstance(error, SyntaxError) and (error.filename or "").endswith(".py"):
        line = f":{error.lineno}" if error.lineno else ""
        file = Path(str(error.filename)).name
        return f"{type(error).__name__} at {file}{line}: {error.msg}. Correct it and train again.", ""
    return f"{type(error).__name__}{_place(error)}", str(error)


def _place(error: BaseException) -> str:
    """Names the innermost line of the user's own files, which says more than a line of a library."""
    libraries = (str(Path(__file__).parent), sysconfig.get_path("stdlib"), "<")
    for frame in reversed(traceback.extract_tb(error.__traceback__)):
        is_installed = "site-packages" in frame.filename or "dist-packages" in frame.filename
        if not is_installed and not frame.filename.startswith(libraries):
            return f" at {Path(frame.filename).name}:{frame.lineno}"
    return ""
