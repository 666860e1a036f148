"""Answers each line of JSON on stdin, which names a function and its arguments, with one on stdout.

Each training pod is a fork of this process, so the packages of an app are imported only once.
"""

import contextlib
import json
import os
import signal
import socket
import sys
import time
import traceback
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from murmuration import flower
from murmuration.session import Session

_forks: list[int] = []


def fork(work: Callable[[], object]) -> int:
    """Runs a function in a process that ends with the next `stop_forks` at the latest."""
    if (pid := os.fork()) == 0:
        try:
            work()
        except BaseException:
            traceback.print_exc()
            os._exit(1)
        os._exit(0)
    _forks.append(pid)
    return pid


def wait_for(pid: int) -> None:
    """Returns when a fork has ended. Raises an error if it fails, or another one before it."""
    while True:
        ends = {one: os.waitid(os.P_PID, one, os.WEXITED | os.WNOHANG | os.WNOWAIT) for one in _forks}
        if (own := ends[pid]) is not None and own.si_status == 0:
            return
        if any(end is not None and end.si_code == os.CLD_KILLED for end in ends.values()):
            raise RuntimeError("A process was killed. The machine may have too little memory for it.")
        if any(end is not None and end.si_status != 0 for end in ends.values()):
            raise RuntimeError("A process has failed. Its error is above.")
        time.sleep(0.2)


def wait_until_listening(port: int) -> None:
    """Flower's clients do not dial a second time."""
    for _ in range(600):
        with socket.socket() as probe:
            if probe.connect_ex(("127.0.0.1", port)) == 0:
                return
        time.sleep(0.1)
    raise TimeoutError("Flower's server has not started.")


def stop_forks() -> None:
    while _forks:
        pid = _forks.pop()
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)


def serve(app: Path, *functions: Callable[..., Any]) -> None:
    """Offers the functions by their names, and `start_pods` and `stop_pods` for a Flower app."""

    def run_pod(url: str, token_file: str) -> None:
        os.environ.update(MURMURATION_URL=url, MURMURATION_TOKEN_FILE=token_file)
        flower.run(app)
        if (session := Session.current()).task.do == "finish":
            session.answer_finish()

    def start_pods(urls: list[str], token_file: str) -> None:
        for url in urls:
            fork(partial(run_pod, url, token_file))

    calls = {"start_pods": start_pods, "stop_pods": stop_forks, **{one.__name__: one for one in functions}}
    try:
        for line in sys.stdin:
            name, *arguments = json.loads(line)
            with contextlib.redirect_stdout(sys.stderr):
                answer = calls[name](*arguments)
            print(json.dumps(answer), flush=True)
    finally:
        stop_forks()
