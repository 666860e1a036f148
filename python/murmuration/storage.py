"""What the validator keeps for this site on its volume: the state of the code, its output files, and its log."""

import json
from collections.abc import Iterable
from pathlib import Path
from urllib.parse import quote

from .connection import Connection


class Storage:
    """All methods wait while the validator is away, and raise RefusedError if it has no room or refuses."""

    def __init__(self, connection: Connection) -> None:
        self._connection = connection

    def put_state(self, round: int, pieces: list[memoryview]) -> None:
        self._connection.request("PUT", f"state?round={round}", pieces)

    def state_before(self, round: int | None) -> bytearray | None:
        """Returns the newest state of an earlier round, or of any round."""
        return self._connection.request("GET", "state" if round is None else f"state?before={round}")

    def output_names(self) -> list[str]:
        return [
            file["path"] for file in json.loads(self._connection.request("GET", "outputs") or "{}").get("files", [])
        ]

    def output(self, name: str) -> bytearray | None:
        return self._connection.request("GET", _route_of(name))

    def put_output(self, name: str, file: Path) -> None:
        """Raises OSError if the file cannot be read. One that is still growing is sent as it was at one moment."""
        self._connection.request("PUT", _route_of(name), [memoryview(file.read_bytes())])

    def delete_outputs(self, names: Iterable[str]) -> None:
        for name in names:
            self._connection.request("DELETE", _route_of(name))


def _route_of(name: str) -> str:
    return f"output?path={quote(name, safe='', errors='replace')}"
