"""Plays the validator of a serving pod."""

import json
import queue
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import numpy as np
from scripted_validator import plain_environment

from murmuration.serving.batches import decode_inputs, encode_outputs
from murmuration.tensors import Weights, encode

_SECONDS = 180


class ServingValidator:
    """Runs a script as a serving pod. Each method gives it one task, and returns the result."""

    def __init__(self, folder: Path, script: str, executable: str = sys.executable, **settings: Any) -> None:
        self._tasks: queue.Queue[bytes] = queue.Queue()
        self._results: queue.Queue[bytes] = queue.Queue()
        self._versions: list[str] = []
        self._settings = {"seed": 1, "index": 0, "of": 1, "localSteps": 1, "commonRounds": True, **settings}
        self._server = ThreadingHTTPServer(("127.0.0.1", 0), self._handler())
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        (folder / "served.py").write_text(script)
        (folder / "serving-token").write_text("token")
        variables = {
            "MURMURATION_URL": f"http://127.0.0.1:{self._server.server_port}",
            "MURMURATION_TOKEN_FILE": str(folder / "serving-token"),
            "MURMURATION_PREDICTOR": "0123456789ab",
        }
        command = [executable, "-m", "murmuration", "run", "served.py"]
        self._process = subprocess.Popen(command, cwd=folder, env={**plain_environment(), **variables})

    def __enter__(self) -> "ServingValidator":
        return self

    def __exit__(self, *_: object) -> None:
        self._process.kill()
        self._process.wait()
        self._server.shutdown()

    def load(self, version: str, weights: Weights, **fields: Any) -> str | None:
        """Returns the error, if there is one."""
        task = {"do": "load", "version": version, "keep": list(self._versions), "hasRows": True, **fields}
        self._versions.append(version)
        return self._ask(task, encode(weights))[0].get("error")

    def predict(self, version: str, typed: bool = False, **inputs: Any) -> Any:
        """Returns the outputs by name, or the error."""
        heads, body = encode_outputs({name: one if typed else _as_from_json(one) for name, one in inputs.items()})
        result, data = self._ask({"do": "predict", "version": version, "typed": typed, "inputs": heads}, body)
        return result.get("error") or decode_inputs(result["outputs"], memoryview(data))

    def _ask(self, task: dict[str, Any], body: list[memoryview]) -> tuple[dict[str, Any], bytes]:
        text = json.dumps({"id": 1, **task}).encode()
        self._tasks.put(b"".join([len(text).to_bytes(4, "little"), text, *body]))
        for _ in range(_SECONDS):
            assert self._process.poll() is None, "the script has ended"
            try:
                data = self._results.get(timeout=1)
            except queue.Empty:
                continue
            end = 4 + int.from_bytes(data[:4], "little")
            return json.loads(data[4:end]), data[end:]
        raise TimeoutError("the script has not answered")

    def _handler(self) -> type[BaseHTTPRequestHandler]:
        validator = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self) -> None:
                self._send(json.dumps(validator._settings).encode())

            def do_POST(self) -> None:
                result = self.rfile.read(int(self.headers["Content-Length"]))
                if result[4:] != b"{}":
                    validator._results.put(result)
                self._send(validator._tasks.get())

            def _send(self, body: bytes) -> None:
                self.send_response(200)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, format: str, *arguments: Any) -> None:
                """Keeps requests out of the output of the tests."""

        return Handler


def _as_from_json(rows: Any) -> Any:
    return rows if isinstance(rows[0], str | bytes) else np.asarray(rows, np.float64)
