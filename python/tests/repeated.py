"""Runs the same code twice with the same seed, as a restarted pod does, or an owner who wants to subtract its noise."""

import contextlib
import json
import re
import sys
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from scripted_validator import ScriptedValidator

# One write keeps the lines of several ranks apart.
SHOW = """
import json, os
def show(name, value):
    os.write(1, f"\\nshown {json.dumps([name + os.environ.get('RANK', ''), str(value)])}\\n".encode())
"""


@dataclass
class Process:
    """`shown` has what the code has passed to `show`, and its weights under the names `first` and `trained`."""

    shown: dict[str, list[str]]
    tensors: set[str]
    log: str


def run_twice(
    folder: Path, script: str, processes: int = 1, python: str | None = None, environment: Mapping[str, str] = {}
) -> tuple[Process, Process]:
    """Each process trains two rounds of two steps, both from the first weights."""
    (folder / "train.py").write_text(SHOW + script)

    def run() -> Process:
        with contextlib.closing(ScriptedValidator(folder)) as validator:
            validator.executable = python or validator.executable
            validator.environment |= environment
            validator.run(f"--processes={processes}", "train.py")
            first = validator.start().weights
            assert first, validator.log
            shown = {"first": [str(first)], "trained": []}
            for round in (1, 2):
                assert "loss" in validator.evaluate(first).fields, validator.log
                trained = validator.train(first, round).weights
                assert trained, validator.log
                shown["trained"].append(str(trained))
            assert validator.stop() == 0, validator.log
        for name, value in map(json.loads, re.findall(r"^shown (.*)", validator.log, re.MULTILINE)):
            shown.setdefault(name, []).append(value)
        return Process(shown, set(first), validator.log)

    return run(), run()


def assert_drawn(both: tuple[Process, Process], same: str, secret: str) -> None:
    """The names in `same` have equal values in both processes. No value of those in `secret` occurs twice."""
    one, other = (process.shown for process in both)
    for name in same.split():
        assert one[name] == other[name], name
    for name in secret.split():
        values = one[name] + other[name]
        assert len(set(values)) == len(values), name


def shown_at_start(
    folder: Path, script: str, validator_name: str, owner: str, python: str = sys.executable
) -> dict[str, str]:
    """What a script shows up to its first weights, at one validator of one owner."""
    (folder / "train.py").write_text(SHOW + script)
    with contextlib.closing(ScriptedValidator(folder)) as validator:
        (folder / "seed").write_text(owner)
        validator.executable = python
        validator.environment |= {"MURMURATION_VALIDATOR": validator_name, "KERAS_BACKEND": "jax"}
        validator.run("train.py")
        started = validator.start()
        assert started.weights, validator.log
        assert validator.stop() == 0, validator.log
    shown = dict(map(json.loads, re.findall(r"^shown (.*)", validator.log, re.MULTILINE)))
    return {**shown, "first": str(started.weights), "frozen": str(started.fields.get("frozen"))}
