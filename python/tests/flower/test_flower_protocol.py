"""Flower apps in a process of their own, as in a training pod."""

from collections.abc import Callable
from pathlib import Path

from scripted_validator import ScriptedValidator


def test_the_sample_learns(app: Path, validator: ScriptedValidator) -> None:
    validator.run(app)
    first = validator.start(index=1, of=4, config={"num-server-rounds": "6"})
    assert first.fields == {"rounds": 6}
    weights = first.weights
    for round in range(1, 7):
        weights = validator.train(weights, round).weights
    last = validator.evaluate(weights, 6).fields
    assert last["loss"] < 0.3
    assert last["metrics"]["accuracy"] > 0.9
    assert validator.stop() == 0


def test_a_numpy_client_goes_on_when_the_fleet_grows(legacy_app: Path, validator: ScriptedValidator) -> None:
    validator.run(legacy_app)
    first = validator.start(of=2)
    assert validator.train(first.weights, 1).fields == {"rows": 7, "loss": 0.5}
    again = validator.start(of=3)
    assert list(again.weights["11"]) == list(first.weights["11"])
    assert validator.evaluate(validator.train(first.weights, 2).weights, 2).fields["loss"] == 12
    assert validator.stop() == 0


def test_a_refusal_reaches_the_validator(
    app: Path, edit: Callable[[str, str, str], None], validator: ScriptedValidator
) -> None:
    edit("server", "FedAvg", "FedMedian")
    validator.run(app)
    assert validator.start().fields["error"].startswith("FedMedian.aggregate_train aggregates in its own way")
    assert validator.exit_code() == 1
