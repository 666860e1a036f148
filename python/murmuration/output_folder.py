"""The folder whose files outlive the training pod. The validator has a copy, which `murmur pull` fetches."""

import functools
import os
import time
from pathlib import Path

from .connection import RefusedError
from .errors import warn
from .storage import Storage

# The script may change its working directory later.
_FIRST_FOLDER = Path.cwd()
_BEGUN_NS = time.time_ns()


@functools.cache
def _folder() -> Path:
    return (_FIRST_FOLDER if os.access(_FIRST_FOLDER, os.W_OK) else Path.home()) / "outputs"


def outputs() -> Path:
    """Returns the folder whose files are kept for `murmur pull`, and creates it.

    It is `outputs` in the working directory. If that is read-only, as in an image, it is in the home directory.
    """
    _folder().mkdir(exist_ok=True)
    return _folder()


class OutputFolder:
    """Copies files only between rounds, when the code itself is not writing."""

    def __init__(self, storage: Storage, max_bytes: int) -> None:
        """Gets the files of earlier pods, so that the code finds the folder as it has left it."""
        self._storage = storage
        self._max_bytes = max_bytes
        self._kept = set(storage.output_names())
        # A script that joins late has written some already.
        fresh = {name for name, (_, changed) in _list().items() if changed >= _BEGUN_NS}
        for name in self._kept - fresh:
            if (data := storage.output(name)) is not None:
                (outputs() / name).parent.mkdir(parents=True, exist_ok=True)
                (outputs() / name).write_bytes(data)
        # Files that came with the code are no results.
        self._seen = {name: version for name, version in _list().items() if name not in fresh}

    def send(self) -> None:
        """Sends what has changed. Small files come first, so that a large one cannot take their room."""
        files = _list()
        try:
            self._storage.delete_outputs(self._kept - files.keys())
        except RefusedError:
            # Another process has taken over, and this one is about to be stopped.
            return
        self._kept &= files.keys()
        for name in sorted(files, key=files.__getitem__):
            if files[name] != self._seen.get(name):
                self._send_file(name, files[name][0])
        self._seen = files

    def _send_file(self, name: str, size: int) -> None:
        try:
            if size > self._max_bytes:
                raise RefusedError(f"It has {size} bytes, and all files together may have {self._max_bytes}.")
            self._storage.put_output(name, _folder() / name)
            self._kept.add(name)
        except (OSError, RefusedError) as error:
            warn(f"The file outputs/{name} is not kept. {error}", kind="output")


def _list() -> dict[str, tuple[int, int]]:
    """Returns the size and the time of change of each file. Links are left out, since they may lead to the rows."""
    files = {}
    for parent, _, names in os.walk(_folder()):
        for file in (Path(parent, name) for name in names):
            try:
                if file.is_file() and not file.is_symlink():
                    found = file.stat()
                    files[file.relative_to(_folder()).as_posix()] = (found.st_size, found.st_mtime_ns)
            except FileNotFoundError:
                continue
    return files
