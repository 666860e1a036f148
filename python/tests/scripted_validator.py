"""A validator on loopback that hands out the tasks of a test, one at a time."""

import json
import os
import queue
import subprocess
import sys
import threading
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from murmuration.merging import as_pulled
from murmuration.tensors import Weights, decode, encode

PACKAGE_FOLDER = Path(__file__).parent.parent
SAMPLES = PACKAGE_FOLDER.parent / "samples" / "code"
RECORDED = PACKAGE_FOLDER.parent / "test" / "unit" / "releases" / "recorded"
TOKEN = "token-of-the-test"
PATIENCE_SECONDS = 120
START = {"seed": 7, "index": 0, "of": 1, "localSteps": 2, "config": {}, "maxWeights": 10_000_000}

# What validators add to it since release 0.6.0, for a Model with common rounds.
COMMON = {"commonRounds": True, "nodeConfig": {}, "maxOutputBytes": 2**20}


@dataclass
class Result:
    """What the code has answered. `fields` lack the id."""

    fields: dict[str, Any]
    weights: Weights


class ScriptedValidator:
    """Start the code with `run`, and then call `start`, `train`, `evaluate` and `stop`, which return its answers.

    `faults` has what the next requests get instead of an answer: a status, "drop" for a closed connection, or "cut"
    for a task whose body ends early.
    """

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.executable = sys.executable
        self.faults: list[int | str] = []
        self.sessions: list[str] = []
        self.process: subprocess.Popen[bytes] | None = None
        self.states: dict[int, bytes] = {}
        self.outputs: dict[str, bytes] = {}
        self.kept_log = bytearray()
        self.known: dict[str, Any] = {}
        """The answer to `GET /v1/tensors`."""
        self._start = START
        self._task: tuple[dict[str, Any], bytes] | None = None
        self._count = 0
        self._changed = threading.Condition()
        self._results: queue.Queue[Result] = queue.Queue()
        self._server = ThreadingHTTPServer(("127.0.0.1", 0), self._handler())
        threading.Thread(target=self._server.serve_forever, args=(0.01,), daemon=True).start()
        (folder / "token").write_text(f"{TOKEN}\n")
        (folder / "seed").write_text("secret-of-the-owner")
        self.environment = {
            "MURMURATION_URL": f"http://127.0.0.1:{self._server.server_port}",
            "MURMURATION_TOKEN_FILE": str(folder / "token"),
            "MURMURATION_VALIDATOR": "flock-0",
        }

    def run(self, path: Path | str, *arguments: str) -> None:
        """Starts `python -m murmuration run`."""
        self.python("-m", "murmuration", "run", str(path), *arguments)

    def python(self, *arguments: str) -> None:
        """Starts Python as in a training pod."""
        environment = {**plain_environment(), **self.environment}
        with (self.folder / "log").open("wb") as log:
            command = [self.executable, *arguments]
            self.process = subprocess.Popen(command, cwd=self.folder, env=environment, stdout=log, stderr=log)

    @property
    def log(self) -> str:
        return (self.folder / "log").read_text()

    def start(self, **fields: Any) -> Result:
        self._start = {**START, **fields}
        return self.ask({"do": "start", **self._start})

    def train(self, weights: Weights, round: int = 1, **fields: Any) -> Result:
        partition = {"index": self._start["index"], "of": self._start["of"]}
        return self.ask({"do": "train", "round": round, **partition, **fields}, weights)

    def evaluate(self, weights: Weights, round: int = 0) -> Result:
        return self.ask({"do": "evaluate", "round": round}, weights)

    def finish(self, weights: Weights, round: int, **fields: Any) -> Result:
        return self.ask({"do": "finish", "round": round, **fields}, weights)

    def await_sessions(self, count: int) -> None:
        """Waits until the code has started so many times."""
        with self._changed:
            assert self._changed.wait_for(lambda: len(self.sessions) >= count, PATIENCE_SECONDS), self.log

    def replace_pod(self) -> None:
        """Kills the code. The caller starts it again."""
        assert self.process is not None
        self.process.kill()
        self.process.wait()

    def stop(self) -> int:
        """Sends `stop`, and returns the exit code."""
        self.offer({"do": "stop"})
        return self.exit_code()

    def exit_code(self) -> int:
        assert self.process is not None
        return self.process.wait(PATIENCE_SECONDS)

    def ask(self, task: dict[str, Any], weights: Weights | None = None) -> Result:
        self.offer(task, weights)
        return self.result()

    def offer(self, task: dict[str, Any], weights: Weights | None = None) -> None:
        with self._changed:
            self._count += 1
            self._task = ({"id": self._count, **task}, b"".join(encode(weights)) if weights else b"")
            self._changed.notify_all()

    def result(self) -> Result:
        """Waits for the next result, and fails at once if the process ends without one."""
        for _ in range(PATIENCE_SECONDS * 10):
            has_ended = self.process is not None and self.process.poll() is not None
            try:
                return self._results.get(timeout=0.1)
            except queue.Empty:
                if has_ended:
                    break
        raise AssertionError(f"The code sent no result. Its log:\n{self.log if self.process else ''}")

    def close(self) -> None:
        if self.process is not None:
            self.process.terminate()
            self.process.wait()
        self._server.shutdown()
        self._server.server_close()

    def _next(self, session: str, result: dict[str, Any], body: bytearray) -> tuple[dict[str, Any], bytes] | None:
        with self._changed:
            is_new = session not in self.sessions
            if is_new:
                self.sessions.append(session)
                self._changed.notify_all()
            answered = result.pop("id", None)
            is_answer = self._task is not None and answered == self._task[0]["id"]
            if is_answer:
                self._task = None
            if is_answer or (answered is None and "error" in result):
                self._results.put(Result(result, decode(body) if body else {}))
            if is_new and self._task is not None and self._task[0]["do"] in ("train", "evaluate", "finish"):
                # As the real validator does, this one gives a new session `start` before the waiting task.
                partition = {name: self._task[0][name] for name in ("index", "of") if name in self._task[0]}
                return {"id": 0, "do": "start", **self._start, **partition}, b""
            self._changed.wait_for(lambda: self._task is not None, timeout=0.1)
            return self._task

    def _keep(self, method: str, url: str, body: bytes) -> bytes | None:
        """Answers the routes of the state, the outputs and the log. None stands for the status 404."""
        route, query = urlsplit(url).path, dict(parse_qsl(urlsplit(url).query))
        if route == "/v1/log":
            self.kept_log += body
        elif route == "/v1/tensors":
            return json.dumps(self.known).encode()
        elif route == "/v1/outputs":
            return json.dumps({"files": [{"path": path} for path in self.outputs]}).encode()
        elif route == "/v1/state" and method == "PUT":
            self.states[int(query["round"])] = body
        elif route == "/v1/state":
            rounds = [round for round in self.states if round < float(query.get("before", "inf"))]
            return self.states[max(rounds)] if rounds else None
        elif route != "/v1/output":
            return None
        elif method == "GET":
            return self.outputs.get(query["path"])
        elif method == "PUT":
            self.outputs[query["path"]] = body
        else:
            self.outputs.pop(query["path"], None)
        return b""

    def _handler(self) -> type[BaseHTTPRequestHandler]:
        validator = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"] or 0))
                answer = validator._keep(self.command, self.path, body)
                self.send_response(404 if answer is None else 200 if self.command == "GET" else 204)
                self.send_header("Content-Length", str(len(answer or b"")))
                self.end_headers()
                self.wfile.write(answer or b"")

            def do_PUT(self) -> None:
                self.do_GET()

            def do_DELETE(self) -> None:
                self.do_GET()

            def do_POST(self) -> None:
                if self.path == "/v1/log":
                    return self.do_GET()
                body = bytearray(self.rfile.read(int(self.headers["Content-Length"])))
                fault = validator.faults.pop(0) if validator.faults else None
                if self.path != "/v1/next" or self.headers["Authorization"] != f"Bearer {TOKEN}":
                    fault = 401
                if fault == "drop":
                    return
                result = json.loads(self.headers["Murmuration-Result"])
                is_refused = isinstance(fault, int)
                task = None if is_refused else validator._next(self.headers["Murmuration-Session"], result, body)
                self.send_response(fault if isinstance(fault, int) else 200 if task else 204)
                if task:
                    self.send_header("Murmuration-Task", json.dumps(task[0]))
                    self.send_header("Content-Length", str(len(task[1])))
                self.end_headers()
                if task:
                    self.wfile.write(task[1][:-4] if fault == "cut" else task[1])

            def log_message(self, format: str, *arguments: Any) -> None:
                """Keeps requests out of the output of the tests."""

        return Handler


def write_pulled(folder: Path, weights: Weights, frozen: str | None = None, local: bytes | None = None) -> Path:
    """Writes model.safetensors as `murmur pull` does, and the `local` tensors of a site. Returns the folder."""
    metadata = {**({"frozen": frozen} if frozen else {}), **({"local": "true"} if local else {})}
    if local:
        (folder / "outputs" / "north").mkdir(parents=True, exist_ok=True)
        (folder / "outputs" / "north" / "local.safetensors").write_bytes(local)
    data = b"".join(encode(as_pulled(weights)))
    end = 8 + int.from_bytes(data[:8], "little")
    header = json.dumps({"__metadata__": metadata, **json.loads(data[8:end])}).encode()
    header += b" " * (-len(header) % 8)
    (folder / "model.safetensors").write_bytes(len(header).to_bytes(8, "little") + header + data[end:])
    return folder


def plain_environment() -> dict[str, str]:
    """The environment of a Python that finds the package, and has no validator."""
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("MURMURATION_")}
    return {
        **inherited,
        "PYTHONPATH": str(PACKAGE_FOLDER),
        "PYTHONUNBUFFERED": "1",
        "OMP_NUM_THREADS": "1",
        "FLWR_TELEMETRY_ENABLED": "0",
        "FLWR_DISABLE_UPDATE_CHECK": "1",
    }


def begin(validator: ScriptedValidator, script: str, **fields: Any) -> Result:
    """Runs a script in a Model with common rounds, and returns the result of `start`."""
    (validator.folder / "train.py").write_text(script)
    validator.run("train.py")
    return validator.start(**{**COMMON, **fields})


def train_alone(validator: ScriptedValidator, weights: Weights, rounds: range) -> Weights:
    """Each round goes on from the result of the one before, as it does for a single site."""
    for round in rounds:
        result = validator.train(weights, round)
        assert "error" not in result.fields, validator.log
        weights = result.weights
    return weights


def with_and_without_restart(
    validator: ScriptedValidator, script: str, rounds: int, killed_after: int
) -> list[Weights]:
    """Returns the weights of an undisturbed run, and those of a run whose pod is replaced."""
    first = begin(validator, script).weights
    undisturbed = train_alone(validator, first, range(1, rounds + 1))
    validator.replace_pod()
    validator.states.clear()
    before = train_alone(validator, begin(validator, script).weights, range(1, killed_after + 1))
    validator.replace_pod()
    begin(validator, script)
    return [undisturbed, train_alone(validator, before, range(killed_after + 1, rounds + 1))]


def distance(one: Weights, other: Weights) -> float:
    return max(float(abs(one[name] - other[name]).max()) for name in one | other)
