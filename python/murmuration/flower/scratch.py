"""A working directory in which the ServerApp finds its files, and whatever it writes is lost unless it is taken out."""

from __future__ import annotations

import os
import shutil
import tempfile
from pathlib import Path

# Further files are linked, since a folder may hold gigabytes of rows.
MAX_COPIED_BYTES = 64 * 2**20


class Scratch:
    """A temporary copy of a folder, without hidden folders and virtual environments. It ends with this object."""

    def __init__(self, folder: Path) -> None:
        self._temporary = tempfile.TemporaryDirectory(prefix="murmuration-")
        self.folder = scratch = Path(self._temporary.name)
        room = MAX_COPIED_BYTES
        for parent, folders, files in os.walk(folder):
            target = Path(scratch, os.path.relpath(parent, folder))
            target.mkdir(exist_ok=True)
            links = [name for name in folders if Path(parent, name).is_symlink()]
            folders[:] = [name for name in folders if _is_copied(Path(parent, name), scratch)]
            for name in (*files, *links):
                source = Path(parent, name)
                is_readable = source.is_file() and os.access(source, os.R_OK)
                if is_readable and (size := source.stat().st_size) <= room:
                    shutil.copyfile(source, target / name)
                    os.utime(target / name, ns=(0, 0))
                    room -= size
                else:
                    (target / name).symlink_to(source)

    def move_written(self, into: Path) -> None:
        """Moves the files that were written since. Those in a folder of the target's name go straight into it."""
        for parent, _, files in os.walk(self.folder):
            for file in (Path(parent, name) for name in files):
                if not file.is_symlink() and file.stat().st_mtime_ns > 0:
                    parts = file.relative_to(self.folder).parts
                    target = into.joinpath(*(parts[1:] if len(parts) > 1 and parts[0] == into.name else parts))
                    target.parent.mkdir(parents=True, exist_ok=True)
                    shutil.move(file, target)


def _is_copied(folder: Path, scratch: Path) -> bool:
    is_environment = os.path.exists(folder / "pyvenv.cfg")
    return not (folder.name.startswith(".") or is_environment or folder == scratch)
