"""What outlives a pod: the state, the output folder and the log."""

import json
import random

import numpy as np
import pytest
from scripted_validator import ScriptedValidator, begin, distance, with_and_without_restart

from murmuration.errors import CodeError
from murmuration.state import decode_state, encode_state

MOMENTUM = """
import numpy as np, murmuration

state = {"velocity": np.zeros(2)}

def train(weights, round):
    state["velocity"] = 0.9 * state["velocity"] + 1
    with (murmuration.outputs() / "rounds.txt").open("a") as file:
        print(round, file=file)
    print("trained round", round)
    return {"w": weights["w"] + state["velocity"]}

best = murmuration.serve({"w": np.zeros(2)}, train, lambda weights: -weights["w"][0], state=state)
(murmuration.outputs() / "last").mkdir()
(murmuration.outputs() / "last" / "best.txt").write_text(str(best["w"][0]))
"""


def vector(value: float) -> dict[str, np.ndarray]:
    return {"w": np.full(2, value, np.float32)}


def test_a_replaced_pod_goes_on_with_its_state_and_its_files(validator: ScriptedValidator) -> None:
    undisturbed, restarted = with_and_without_restart(validator, MOMENTUM, rounds=4, killed_after=2)
    assert undisturbed["w"][0] == pytest.approx(1 + 1.9 + 2.71 + 3.439)
    assert distance(undisturbed, restarted) == 0
    assert validator.outputs["rounds.txt"].split()[-4:] == [b"1", b"2", b"3", b"4"]


def test_a_round_that_is_trained_again_begins_with_the_state_before_it(validator: ScriptedValidator) -> None:
    begin(validator, MOMENTUM)
    validator.train(vector(0), 1)
    validator.train(vector(1), 2)
    assert validator.train(vector(10), 2).weights["w"][0] == pytest.approx(11.9)


@pytest.mark.parametrize(("secure_sum", "trainings"), [(False, 1), (True, 2)])
def test_the_same_round_from_the_same_weights_is_trained_anew_only_under_masks(
    validator: ScriptedValidator, secure_sum: bool, trainings: int
) -> None:
    begin(validator, MOMENTUM, secureSum=secure_sum)
    validator.train(vector(0), 1)
    validator.train(vector(0), 1)
    assert validator.outputs["rounds.txt"].split() == [b"1"] * trainings


def test_the_lines_after_the_last_round_get_the_result_and_their_files_are_kept(validator: ScriptedValidator) -> None:
    assert begin(validator, MOMENTUM).fields == {"finishes": True}
    validator.train(vector(0), 1)
    assert validator.evaluate(vector(3), 1).fields["loss"] == -3
    assert validator.finish(vector(7), 1).fields == {}
    assert validator.outputs["last/best.txt"] == b"7.0"
    assert validator.stop() == 0
    assert b"trained round 1" in validator.kept_log


def test_the_log_has_the_last_words_of_a_crash(validator: ScriptedValidator) -> None:
    begin(validator, MOMENTUM.replace('print("trained', 'print("about to crash"); __import__("os").abort(); print("'))
    validator.offer({"do": "train", "round": 1, "index": 0, "of": 1}, vector(0))
    assert validator.exit_code() == 134
    assert b"about to crash" in validator.kept_log


@pytest.mark.parametrize("ending", ["pass", "raise SystemExit(0)", "raise RuntimeError()"])
def test_code_that_catches_the_end_of_its_pod_tells_the_validator_nothing(
    validator: ScriptedValidator, ending: str
) -> None:
    catches = "import os, signal, time; got = []; signal.signal(signal.SIGTERM, lambda *_: got.append(1))"
    waits = f"os.kill(os.getppid(), signal.SIGTERM)\n    while not got: time.sleep(0.01)\n    {ending}"
    begin(validator, catches + MOMENTUM.replace('print("trained round", round)', waits))
    with pytest.raises(AssertionError, match="sent no result"):
        validator.train(vector(0), 1)
    assert (validator.exit_code(), validator.states) == (143, {})


def test_files_beyond_the_limit_are_named_and_the_small_ones_are_kept(validator: ScriptedValidator) -> None:
    large = '(murmuration.outputs() / "large.bin").write_bytes(bytes(2000)); print("trained'
    begin(validator, MOMENTUM.replace('print("trained', large), maxOutputBytes=1000)
    [warning] = validator.train(vector(0), 1).fields["warnings"]
    assert "large.bin" in warning
    assert list(validator.outputs) == ["rounds.txt"]


def test_an_evaluation_that_ignores_the_weights_is_marked(validator: ScriptedValidator) -> None:
    begin(validator, MOMENTUM.replace('-weights["w"][0]', "0.5"))
    validator.evaluate(vector(0), 0)
    assert validator.evaluate(vector(3), 1).fields["blind"] is True


def test_metrics_need_no_loss(validator: ScriptedValidator) -> None:
    begin(validator, MOMENTUM.replace('-weights["w"][0]', '{"dice": weights["w"][0] / 4}'))
    assert validator.evaluate(vector(3), 1).fields == {"metrics": {"dice": 0.75}}


def test_a_script_below_the_root_finds_the_packages_there(validator: ScriptedValidator) -> None:
    for path, text in {"src/shop/__init__.py": "", "scripts/train.py": f"import shop\n{MOMENTUM}"}.items():
        (validator.folder / path).parent.mkdir(parents=True)
        (validator.folder / path).write_text(text)
    validator.run("scripts/train.py")
    assert list(validator.start().weights) == ["w"]


def test_a_state_comes_back_with_its_types() -> None:
    state = {1: (np.float16(2), [b"\x00", None, "ä"]), "a": np.arange(6).reshape(2, 3).T, "b": np.zeros((0, 2))}
    assert repr(decode_state(bytearray().join(encode_state(state)))) == repr(state)
    with pytest.raises(CodeError, match="type object"):
        encode_state({"a": object()})


def test_a_damaged_state_is_refused_with_a_value_error() -> None:
    data = b"".join(encode_state({"a": [np.arange(5.0), (1, b"xy")], "b": np.int8(3)}))
    pickled = json.dumps(["array", "|O", [1], [0, 8]]).encode()
    generator = random.Random(1)
    with pytest.raises(ValueError, match=r"state|OBJECT|object"):
        decode_state(bytearray(len(pickled).to_bytes(8, "little") + pickled + bytes(8)))
    for _ in range(2000):
        damaged = bytearray(data[: generator.randrange(len(data) // 2, len(data) + 1)])
        damaged[generator.randrange(len(damaged))] = generator.choice(b'0123456789[],"-\xff')
        try:
            decode_state(damaged)
        except ValueError:
            continue
