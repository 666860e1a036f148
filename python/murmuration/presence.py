"""The idle connection of `GET /v1/presence`, by whose end the validator notices that this process has gone.

The kernel holds it, so it needs no thread, which code that keeps the GIL could starve.
"""

import contextlib
import http.client
import socket
from collections.abc import Mapping
from urllib.parse import SplitResult


class Presence:
    """Keeps one request open that the validator never answers."""

    def __init__(self) -> None:
        self._socket: socket.socket | None = None

    def __del__(self) -> None:
        self._close()

    def renew(self, validator: SplitResult, headers: Mapping[str, str], timeout_seconds: float) -> None:
        """Opens the request, unless the earlier one is still open. Raises OSError."""
        if self._is_open():
            return
        self._close()
        with contextlib.closing(http.client.HTTPConnection(validator.netloc, timeout=timeout_seconds)) as client:
            client.request("GET", f"{validator.path.rstrip('/')}/v1/presence", headers=dict(headers))
            self._socket, client.sock = client.sock, None
            self._socket.setblocking(False)

    def _is_open(self) -> bool:
        """Anything to read is a refusal, or the end of the connection."""
        if self._socket is None:
            return False
        try:
            self._socket.recv(1)
        except OSError as error:
            return isinstance(error, BlockingIOError)
        return False

    def _close(self) -> None:
        if self._socket is not None:
            self._socket.close()
        self._socket = None
