"""Trains a script for one round, and compares what it serves with the arithmetic of its layer."""

from collections.abc import Callable
from typing import Any

import numpy as np
from scripted_validator import ScriptedValidator, begin
from serving_validator import ServingValidator

ROWS = np.array([[1, 2, 3], [0.5, -1, 0]], np.float32)


def trained(validator: ScriptedValidator, script: str) -> tuple[dict[str, Any], str | None]:
    """Returns the weights after one round, and the hash of the frozen ones."""
    started = begin(validator, script)
    assert started.fields["predicts"] is True, validator.log
    return validator.train(started.weights, 1).weights, started.fields.get("frozen")


def assert_serves_linear_layer(
    validator: ScriptedValidator, script: str, output: str, by_input: Callable[[Any], Any]
) -> None:
    """`by_input` turns the framework's kernel into one with a row for each input."""
    weights, _ = trained(validator, script)
    kernel, bias = sorted((one for name, one in weights.items() if "marks" not in name), key=lambda one: -one.ndim)
    expected = ROWS @ by_input(kernel) + bias
    with ServingValidator(validator.folder, script, executable=validator.executable) as pod:
        assert pod.load("one", weights) is None
        assert pod.load("twice", {name: 2 * one for name, one in weights.items()}) is None
        for version, factor in (("one", 1), ("twice", 2), ("one", 1)):
            np.testing.assert_allclose(pod.predict(version, x=ROWS)[output], factor * expected, rtol=1e-5, atol=1e-6)
