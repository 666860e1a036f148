"""with_kserve.py NETWORK PORT BATCH WAIT_MS COPIES loop|thread: serves a network with KServe's Python server."""

import asyncio
import logging
import sys

import kserve
import numpy as np
import torch
import uvicorn
from networks import build


class Network(kserve.Model):
    """KServe batches only in its agent, and only JSON. So this has a batcher of its own."""

    def __init__(self, name: str, batch: int, wait_seconds: float, in_thread: bool) -> None:
        super().__init__(name)
        self.batch, self.wait_seconds, self.in_thread = batch, wait_seconds, in_thread
        self.network = build(name)
        self.waiting = []
        self.batcher = None
        self.ready = True

    async def predict(self, payload: kserve.InferRequest, headers: object = None) -> kserve.InferResponse:
        rows = payload.inputs[0].as_numpy()
        outputs = await self.in_batch(rows) if self.batch > 1 else self.compute([rows])
        output = kserve.InferOutput("outputs", list(outputs.shape), "FP32", outputs)
        return kserve.InferResponse(payload.id, self.name, [output], use_binary_outputs=True)

    def compute(self, rows: list[np.ndarray]) -> np.ndarray:
        with torch.no_grad():
            return self.network(torch.from_numpy(np.concatenate(rows))).numpy()

    def in_batch(self, rows: np.ndarray) -> asyncio.Future:
        answer = asyncio.get_running_loop().create_future()
        self.waiting.append((rows, answer))
        if self.batcher is None or self.batcher.done():
            self.batcher = asyncio.create_task(self.compute_waiting())
        return answer

    async def compute_waiting(self) -> None:
        while self.waiting:
            await asyncio.sleep(self.wait_seconds if len(self.waiting) < self.batch else 0)
            batch, self.waiting = self.waiting[: self.batch], self.waiting[self.batch :]
            rows = [one for one, _ in batch]
            outputs = await asyncio.to_thread(self.compute, rows) if self.in_thread else self.compute(rows)
            for at, (_, answer) in enumerate(batch):
                answer.set_result(outputs[at : at + 1])


class OnLoopback(uvicorn.Config):
    """KServe has no setting for its address, nor for leaving out the access log."""

    def __init__(self, app: object, **settings: object) -> None:
        super().__init__(app, **{**settings, "host": "127.0.0.1", "access_log": False})


uvicorn.Config = OnLoopback
logging.disable(logging.INFO)

if __name__ == "__main__":
    port, batch, wait_ms, copies = map(int, sys.argv[2:6])
    server = kserve.ModelServer(http_port=port, workers=copies, enable_grpc=False, enable_latency_logging=False)
    server.start([Network(sys.argv[1], batch, wait_ms / 1000, sys.argv[6] == "thread")])
