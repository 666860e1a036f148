"""The connection by which a validator knows that the code is there."""

import select
import socket
from urllib.parse import urlsplit

from murmuration.presence import Presence


def test_one_request_stays_open_and_is_renewed_after_its_end() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        url = urlsplit(f"http://127.0.0.1:{server.getsockname()[1]}")
        presence = Presence()

        def has_connected() -> bool:
            presence.renew(url, {"Murmuration-Session": "a"}, 5)
            return bool(select.select([server], [], [], 0.05)[0])

        assert has_connected()
        with server.accept()[0] as first:
            assert first.recv(1000).startswith(b"GET /v1/presence ")
            assert not has_connected()
        assert any(has_connected() for _ in range(20))
