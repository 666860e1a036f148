"""The connection of a serving pod reads the usual answer itself, and leaves the others to http.client."""

import socket
import threading
from pathlib import Path

import pytest

from murmuration.connection import RefusedError
from murmuration.serving.channel import Channel

TASK = b'\x08\x00\x00\x00{"id":7}rows'
USUAL = b"HTTP/1.1 200 OK\r\ncontent-length: 16\r\nDate: today\r\n\r\n" + TASK


def channel_to(connections: list[list[bytes]], folder: Path, monkeypatch: pytest.MonkeyPatch) -> Channel:
    """Each connection gives its answers, one to each request, and is then closed."""
    server = socket.create_server(("127.0.0.1", 0))

    def serve() -> None:
        with server:
            for answers in connections:
                with server.accept()[0] as connection:
                    for answer in answers:
                        connection.recv(4096)
                        connection.sendall(answer)

    threading.Thread(target=serve, daemon=True).start()
    (folder / "token").write_text("token")
    monkeypatch.setenv("MURMURATION_URL", f"http://127.0.0.1:{server.getsockname()[1]}")
    monkeypatch.setenv("MURMURATION_TOKEN_FILE", str(folder / "token"))
    monkeypatch.setenv("MURMURATION_PREDICTOR", "0123456789ab")
    # Its timer would end the process of the tests.
    monkeypatch.setattr(Channel, "_watch", lambda _: None)
    return Channel()


@pytest.mark.parametrize(
    "connections",
    [
        [[USUAL]],
        [[b"HTTP/1.1 204 No Content\r\n\r\n", USUAL]],
        [[b"HTTP/1.1 401 Unauthorized\r\ncontent-length: 2\r\n\r\n{}"], [USUAL]],
        [[USUAL[:-3]], [b""], [USUAL]],
        [[USUAL.replace(b"today", b"x" * 2000)]],
    ],
)
def test_a_task_arrives_whole(connections: list[list[bytes]], tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    task = channel_to(connections, tmp_path, monkeypatch).exchange({}, ())
    assert (task.fields, bytes(task.body)) == ({"id": 7}, b"rows")


def test_a_refusal_says_why(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    refusal = b'HTTP/1.1 400 Bad Request\r\ncontent-length: 15\r\n\r\n{"error":"why"}'
    with pytest.raises(RefusedError, match="why"):
        channel_to([[refusal]], tmp_path, monkeypatch).exchange({}, ())
