"""The HTTP client of a training pod. It uses http.client, which never sends the token to a proxy."""

import contextlib
import faulthandler
import http.client
import json
import os
import secrets
import signal
import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any, TypeVar
from urllib.parse import urlsplit

import numpy as np

from .errors import CodeError, log
from .presence import Presence

T = TypeVar("T")
Body = TypeVar("Body", bytearray, memoryview)

URL_VARIABLE = "MURMURATION_URL"
TOKEN_VARIABLE = "MURMURATION_TOKEN_FILE"
ENDING_VARIABLE = "MURMURATION_ENDING_FILE"
"""Names a file that exists once the pod has been told to end."""

# The name of a replaced validator resolves to its old address for a while, at which nothing answers or refuses.
_CONNECT_SECONDS = 5.0
# The validator answers within 30 seconds, so a much longer silence means that the connection is dead.
_SILENCE_SECONDS = 90.0
# The validator reads a result at once, but holds its answer until it has a task.
_LAST_ANSWER_SECONDS = 2.0
_FIRST_RETRY_SECONDS = 0.05
_MAX_RETRY_SECONDS = 2.0
_STANDARD_ERROR = 2


class RefusedError(CodeError):
    """The validator has refused a request in a way that repeating it cannot change."""


class _UnavailableError(Exception):
    """The validator restarts, or does not know the token yet."""


@dataclass
class Answer:
    """A task as it has arrived."""

    fields: dict[str, Any]
    body: memoryview


def is_in_pod() -> bool:
    """Tells whether this process has a validator."""
    return bool(os.environ.get(URL_VARIABLE))


class Connection:
    """One session with the validator that the environment names."""

    def __init__(self) -> None:
        self._url = urlsplit(os.environ.get(URL_VARIABLE, ""))
        token_file = os.environ.get(TOKEN_VARIABLE)
        if self._url.scheme != "http" or not self._url.hostname or not token_file:
            raise CodeError(
                f"{URL_VARIABLE} must be an http:// address, and {TOKEN_VARIABLE} must name a file. "
                "Start the code with murmur train, which sets both."
            )
        self._token_file = Path(token_file).absolute()
        self._session = secrets.token_hex(16)
        self._presence = Presence()

    def exchange(self, result: Mapping[str, Any], body: Sequence[memoryview] = ()) -> Answer:
        """Delivers a result and waits for the next task, however long the validator is away."""
        faulthandler.cancel_dump_traceback_later()
        answer = self.until_accepted(lambda: self._post(result, body, is_last=False))
        while answer is None:
            answer = self.until_accepted(lambda: self._post({}, (), is_last=False))
        if "timeoutSeconds" in answer.fields:
            # Code that hangs would keep its pod and its GPU. This shows where it is and ends it, even within C code.
            faulthandler.dump_traceback_later(answer.fields["timeoutSeconds"], exit=True, file=_STANDARD_ERROR)
        return answer

    def send_last(self, result: Mapping[str, Any]) -> None:
        """Delivers a result after which the process takes no further task."""
        faulthandler.cancel_dump_traceback_later()
        self.until_accepted(lambda: self._post(result, (), is_last=True))

    def request(
        self, method: str, route: str, body: Sequence[memoryview] = (), is_quiet: bool = False
    ) -> bytearray | None:
        """Asks another route below `/v1`. Returns the body of the answer, or None if there is no such thing."""

        def send() -> bytearray | None:
            with self._sent(method, route, self.headers(), body) as client, client.getresponse() as response:
                # Waiting would not make room on a full volume.
                if response.status != 507:
                    _check_available(response)
                if response.status >= 400 and (response.status, method) != (404, "GET"):
                    raise RefusedError(_refusal_of(response))
                return _filled(bytearray(response.length or 0), response) if response.status == 200 else None

        return self.until_accepted(send, is_quiet)

    def until_accepted(self, send: Callable[[], T], is_quiet: bool = False) -> T:
        """Repeats a request while the validator is away."""
        delay = _FIRST_RETRY_SECONDS
        logged = ""
        while True:
            # Lightning and others catch SIGTERM and leave their loop. That is neither its end nor a failure.
            if os.path.exists(os.environ.get(ENDING_VARIABLE, "")):
                raise SystemExit(128 + signal.SIGTERM)
            try:
                return send()
            except (OSError, http.client.HTTPException, _UnavailableError) as error:
                reason = str(error) or type(error).__name__
                if reason != logged and not is_quiet:
                    log(f"Waiting for the validator at {self._url.netloc}: {reason}")
                    logged = reason
            time.sleep(delay)
            delay = min(2 * delay, _MAX_RETRY_SECONDS)

    def open(self, silence_seconds: float = _SILENCE_SECONDS) -> http.client.HTTPConnection:
        """Connects to the validator. The caller closes the connection."""
        client = http.client.HTTPConnection(self._url.netloc, timeout=_CONNECT_SECONDS)
        client.connect()
        client.sock.settimeout(silence_seconds)
        # It would connect again by itself, with the short time limit.
        client.auto_open = 0
        return client

    def path(self, route: str) -> str:
        return f"{self._url.path.rstrip('/')}/v1/{route}"

    @staticmethod
    def body_of(response: http.client.HTTPResponse) -> memoryview | None:
        """Returns None if the validator has no task."""
        if response.status == 204:
            return None
        _check_available(response)
        if response.status != 200:
            raise RefusedError(_refusal_of(response))
        return _body_of(response)

    def headers(self) -> dict[str, str]:
        return {
            # Kubernetes replaces the file when its Secret changes.
            "Authorization": f"Bearer {self._token_file.read_text().strip()}",
            "Murmuration-Session": self._session,
        }

    @contextlib.contextmanager
    def _sent(
        self, method: str, route: str, headers: Mapping[str, str], body: Sequence[memoryview]
    ) -> Iterator[http.client.HTTPConnection]:
        headers = {**headers, "Content-Length": str(sum(len(piece) for piece in body))}
        if body:
            headers["Content-Type"] = "application/octet-stream"
        with contextlib.closing(self.open()) as client:
            # A validator that refuses a request may close before it has read the body. Its answer says why.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                client.request(method, self.path(route), body or None, headers)
            yield client

    def _post(self, result: Mapping[str, Any], body: Sequence[memoryview], is_last: bool) -> Answer | None:
        headers = self.headers()
        self._presence.renew(self._url, headers, _CONNECT_SECONDS)
        headers["Murmuration-Result"] = json.dumps(result, separators=(",", ":"), allow_nan=False)
        with self._sent("POST", "next", headers, body) as client:
            if is_last:
                client.sock.settimeout(_LAST_ANSWER_SECONDS)
            try:
                response = client.getresponse()
            except TimeoutError:
                if is_last:
                    return None
                raise
            with response:
                return _read(response)


def _read(response: http.client.HTTPResponse) -> Answer | None:
    if response.status == 204:
        return None
    _check_available(response)
    task = response.getheader("Murmuration-Task")
    if response.status != 200 or task is None:
        text = response.read(300).decode(errors="replace")
        raise RefusedError(f"The validator answered with the status {response.status} instead of a task: {text}")
    return Answer(json.loads(task), _body_of(response))


def _body_of(response: http.client.HTTPResponse) -> memoryview:
    # NumPy asks for huge pages, which are much quicker to fill than those of a bytearray.
    return _filled(np.empty(response.length or 0, np.uint8).data, response)


def _check_available(response: http.client.HTTPResponse) -> None:
    if response.status == 401:
        raise _UnavailableError("it does not know the token yet")
    if response.status >= 500:
        raise _UnavailableError(f"it answers with the status {response.status}")


def _refusal_of(response: http.client.HTTPResponse) -> str:
    try:
        return str(json.loads(response.read(1000))["error"])
    except (KeyError, TypeError, ValueError):
        return f"The validator answered with the status {response.status}."


def _filled(body: Body, response: http.client.HTTPResponse) -> Body:
    rest = memoryview(body)
    while rest:
        filled = response.readinto(rest)
        if not filled:
            raise _UnavailableError("the connection ended within the weights")
        rest = rest[filled:]
    return body
