"""The connection of a serving pod. It stays open, since a batch can take less time than connecting."""

import faulthandler
import http.client
import json
import os
import re
import socket
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import numpy as np

from ..connection import Connection

PREDICTOR_VARIABLE = "MURMURATION_PREDICTOR"
_CONFIG_VARIABLE = "MURMURATION_CONFIG"

# The validator answers within 30 seconds, and gives a task 60.
_SILENCE_SECONDS = 45.0
_HANG_SECONDS = 62
_LENGTH_BYTES = 4
_STANDARD_ERROR = 2
_HEAD_BYTES = 1024
_HEAD_OF_TASK = re.compile(rb"HTTP/1\.1 200 .*\n(?:.+\r\n)*?(?i:content-length): (\d+)\r\n(?:.+\r\n)*\r\n")


def is_serving() -> bool:
    """Tells whether this process is in a serving pod."""
    return bool(os.environ.get(PREDICTOR_VARIABLE))


def _route(name: str) -> str:
    return f"predictors/{os.environ[PREDICTOR_VARIABLE]}/{name}"


def serving_settings() -> dict[str, Any]:
    """Returns the fields of a task `start`, with the config that the code had when it trained."""
    known = json.loads(Connection().request("GET", _route("settings")) or "{}")
    return {**known, **json.loads(os.environ.get(_CONFIG_VARIABLE, "{}"))}


@dataclass
class Task:
    fields: dict[str, Any]
    body: memoryview


class Channel:
    def __init__(self) -> None:
        self._connection = Connection()
        self._socket: socket.socket | None = None
        self._head = b""
        self._watched_at = 0.0

    def exchange(self, result: Mapping[str, Any], body: Sequence[memoryview]) -> Task:
        """Delivers a result and waits for the next task, however long the validator is away."""
        data = self._connection.until_accepted(lambda: self._post(result, body))
        while data is None:
            data = self._connection.until_accepted(lambda: self._post({}, ()))
        self._watch()
        end = _LENGTH_BYTES + int.from_bytes(data[:_LENGTH_BYTES], "little")
        return Task(json.loads(bytes(data[_LENGTH_BYTES:end])), data[end:])

    def _watch(self) -> None:
        """Code that hangs is ended, so that its pod is replaced. Each timer is a thread, so it is rarely renewed."""
        if time.monotonic() - self._watched_at > 1:
            faulthandler.dump_traceback_later(_HANG_SECONDS, exit=True, file=_STANDARD_ERROR)
            self._watched_at = time.monotonic()

    def _post(self, result: Mapping[str, Any], body: Sequence[memoryview]) -> memoryview | None:
        self._watch()
        text = json.dumps(result, separators=(",", ":")).encode()
        pieces: list[bytes | memoryview] = [len(text).to_bytes(_LENGTH_BYTES, "little"), text, *body]
        length = _LENGTH_BYTES + len(text) + sum(piece.nbytes for piece in body)
        try:
            if self._socket is None:
                self._socket = self._open()
            self._socket.sendall(b"".join([self._head, b"%d\r\n\r\n" % length, *pieces]))
            return self._receive(self._socket)
        except BaseException:
            if self._socket is not None:
                self._socket.close()
            self._socket = None
            raise

    def _open(self) -> socket.socket:
        headers = self._connection.headers()
        client = self._connection.open(_SILENCE_SECONDS)
        host = f"[{client.host}]" if ":" in client.host else client.host
        headers |= {"Host": f"{host}:{client.port}", "Content-Type": "application/octet-stream"}
        lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        self._head = f"POST {self._connection.path(_route('next'))} HTTP/1.1\r\n{lines}Content-Length: ".encode()
        opened: socket.socket = client.sock
        return opened

    def _receive(self, opened: socket.socket) -> memoryview | None:
        """http.client takes as long for its headers as a small model for a batch. So it gets only unusual answers."""
        head = _HEAD_OF_TASK.match(opened.recv(_HEAD_BYTES, socket.MSG_PEEK))
        if head is None:
            with http.client.HTTPResponse(opened) as response:
                response.begin()
                return self._connection.body_of(response)
        rest = data = np.empty(head.end() + int(head[1]), np.uint8).data
        while rest:
            count = opened.recv_into(rest)
            if count == 0:
                raise ConnectionResetError("the connection ended within a task")
            rest = rest[count:]
        return data[head.end() :]
