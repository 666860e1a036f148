"""A working directory in which the ServerApp finds its files, and whatever it writes is lost."""

from __future__ import annotations

import contextlib
import os
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

from .project import working_in

# Further files are linked, since a folder may hold gigabytes of rows.
MAX_COPIED_BYTES = 64 * 2**20


@contextlib.contextmanager
def working_in_copy(folder: Path) -> Iterator[None]:
    """Works in a temporary copy of `folder`, without hidden folders and virtual environments."""
    with tempfile.TemporaryDirectory(prefix="murmuration-") as scratch:
        room = MAX_COPIED_BYTES
        for parent, folders, files in os.walk(folder):
            target = Path(scratch, os.path.relpath(parent, folder))
            target.mkdir(exist_ok=True)
            links = [name for name in folders if Path(parent, name).is_symlink()]
            folders[:] = [name for name in folders if _is_copied(Path(parent, name), Path(scratch))]
            for name in (*files, *links):
                source = Path(parent, name)
                is_readable = source.is_file() and os.access(source, os.R_OK)
                if is_readable and (size := source.stat().st_size) <= room:
                    shutil.copyfile(source, target / name)
                    room -= size
                else:
                    (target / name).symlink_to(source)
        with working_in(Path(scratch)):
            yield


def _is_copied(folder: Path, scratch: Path) -> bool:
    is_environment = os.path.exists(folder / "pyvenv.cfg")
    return not (folder.name.startswith(".") or is_environment or folder == scratch)
