"""with_litserve.py NETWORK PORT BATCH WAIT_MS COPIES zmq|queue: serves a network with LitServe, on bare bytes."""

import sys
from typing import Annotated

import litserve
import numpy as np
import torch
from fastapi import Body, Response
from networks import build

SHAPES = {"cnn": (1, 28, 28), "resnet": (3, 224, 224)}


class Network(litserve.LitAPI):
    def __init__(self, name: str, batch: int, wait_seconds: float) -> None:
        super().__init__(max_batch_size=batch, batch_timeout=wait_seconds)
        self.name = name

    def setup(self, device: str) -> None:
        self.network = build(self.name)

    def decode_request(self, request: Annotated[bytes, Body(media_type="application/octet-stream")]) -> bytes:
        return request

    def batch(self, inputs: list[bytes]) -> bytes:
        return b"".join(inputs)

    def predict(self, x: bytes) -> np.ndarray:
        rows = np.frombuffer(bytearray(x), np.uint8).reshape(-1, *SHAPES[self.name])
        with torch.no_grad():
            return self.network(torch.from_numpy(rows)).numpy()

    def unbatch(self, output: np.ndarray) -> list[np.ndarray]:
        return list(output)

    def encode_response(self, output: np.ndarray) -> Response:
        return Response(output.tobytes(), media_type="application/octet-stream")


if __name__ == "__main__":
    port, batch, wait_ms, copies = map(int, sys.argv[2:6])
    api = Network(sys.argv[1], batch, wait_ms / 1000)
    is_zmq = sys.argv[6] == "zmq"
    server = litserve.LitServer(api, accelerator="cpu", workers_per_device=copies, timeout=False, fast_queue=is_zmq)
    server.run(host="127.0.0.1", port=port, log_level="warning", generate_client_file=False, access_log=False)
