"""How long the client waits for a validator."""

import socket
from pathlib import Path

import pytest

from murmuration.connection import TOKEN_VARIABLE, URL_VARIABLE, Connection


def test_an_address_at_which_nothing_answers_is_given_up_soon(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "token").write_text("token")
    monkeypatch.setenv(TOKEN_VARIABLE, str(tmp_path / "token"))
    monkeypatch.setenv(URL_VARIABLE, "http://localhost:4005")
    client, server = socket.socketpair()
    server.sendall(b'HTTP/1.1 200 OK\r\nMurmuration-Task: {"do": "stop"}\r\nContent-Length: 0\r\n\r\n')
    timeouts: list[float] = []

    def connect(address: object, timeout: float, source: object) -> socket.socket:
        timeouts.append(timeout)
        if len(timeouts) == 1:
            raise TimeoutError
        client.settimeout(timeout)
        return client

    monkeypatch.setattr(socket, "create_connection", connect)
    monkeypatch.setattr("murmuration.presence.Presence.renew", lambda *_: None)
    # A socket pair has no options of TCP.
    monkeypatch.setattr(socket.socket, "setsockopt", lambda *_: None)
    with server:
        assert Connection().exchange({}).fields == {"do": "stop"}
    assert timeouts == [5, 5]
    # The validator holds its answer for up to 30 seconds.
    assert client.gettimeout() == 90
