from scripted_validator import SAMPLES, ScriptedValidator


def test_the_numpy_sample_learns(validator: ScriptedValidator) -> None:
    validator.run(SAMPLES / "numpy" / "train.py")
    first = validator.start(index=1, of=4)
    assert first.fields == {"rounds": 15}
    weights = first.weights
    assert validator.evaluate(weights).fields["loss"] > 1
    for round in range(1, 16):
        weights = validator.train(weights, round).weights
    last = validator.evaluate(weights, 15).fields
    assert last["loss"] < 0.1
    assert last["metrics"]["accuracy"] > 0.97
    assert validator.stop() == 0
