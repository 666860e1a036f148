"""The connection of a serving pod. It stays open, since a batch can take less time than connecting."""

import faulthandler
import http.client
import json
import os
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from ..connection import Connection

PREDICTOR_VARIABLE = "MURMURATION_PREDICTOR"
_CONFIG_VARIABLE = "MURMURATION_CONFIG"

# The validator answers within 30 seconds, and gives a task 60.
_SILENCE_SECONDS = 45.0
_HANG_SECONDS = 62
_LENGTH_BYTES = 4
_STANDARD_ERROR = 2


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
        self._client: http.client.HTTPConnection | None = None
        self._headers: dict[str, str] = {}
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
        data = b"".join([len(text).to_bytes(_LENGTH_BYTES, "little"), text, *body])
        try:
            if self._client is None:
                self._client = self._connection.open(_SILENCE_SECONDS)
                self._headers = {**self._connection.headers(), "Content-Type": "application/octet-stream"}
            self._client.request("POST", self._connection.path(_route("next")), data, self._headers)
            with self._client.getresponse() as response:
                return self._connection.body_of(response)
        except BaseException:
            if self._client is not None:
                self._client.close()
            self._client = None
            raise
