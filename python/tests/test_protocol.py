"""The client of the protocol, through a script with plain functions."""

import json
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest
from scripted_validator import ScriptedValidator, plain_environment

SCRIPT = """
import numpy as np
import murmuration

settings = murmuration.settings()

def train(weights, round):
    weights["w"] += 1 + settings.index
    return {train}

def evaluate(weights):
    return {evaluate}

murmuration.serve({{"w": np.zeros(2)}}, train, evaluate, rounds=3)
"""
ONES = {"w": np.ones(2, np.float32)}
IN_LOG = "Only the log of the code has its text."


def script(folder: Path, train: str = "weights", evaluate: str = "weights['w'].sum()") -> Path:
    return write(folder, SCRIPT.format(train=train, evaluate=evaluate))


def write(folder: Path, text: str) -> Path:
    (folder / "train.py").write_text(text)
    return folder / "train.py"


def python(*arguments: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, *arguments], env=plain_environment(), capture_output=True, text=True)


def test_a_run_trains_evaluates_and_repeats_its_first_weights(validator: ScriptedValidator) -> None:
    validator.run(script(validator.folder, train="murmuration.Trained(weights, np.int64(5), np.nan, round == 3)"))
    assert validator.start().fields == {"rounds": 3}
    trained = validator.train(ONES, round=3)
    assert trained.fields == {"rows": 5, "loss": None, "finished": True}
    assert trained.weights["w"].tolist() == [2, 2]
    assert validator.evaluate(ONES).fields == {"loss": 2}
    assert validator.start().weights["w"].tolist() == [0, 0]
    assert validator.stop() == 0
    assert len(validator.sessions) == 1


def test_it_outlasts_an_unavailable_validator_and_uses_no_proxy(validator: ScriptedValidator) -> None:
    # A request through this proxy would have an absolute path, which the validator refuses.
    validator.environment |= {"http_proxy": validator.environment["MURMURATION_URL"], "no_proxy": ""}
    validator.faults += [401, 503, "drop"]
    validator.run(script(validator.folder))
    validator.start()
    validator.faults += ["cut", "cut", 500]
    assert validator.train(ONES).weights["w"].tolist() == [2, 2]
    assert "does not know the token yet" in validator.log


def test_a_refusal_ends_the_process(validator: ScriptedValidator) -> None:
    validator.faults += [400, 400]
    validator.run(script(validator.folder))
    assert validator.exit_code() == 1
    assert "status 400" in validator.log


def test_a_script_starts_again_with_a_new_partition(validator: ScriptedValidator) -> None:
    validator.run(script(validator.folder))
    validator.start()
    assert validator.train(ONES, index=2, of=3).weights["w"].tolist() == [4, 4]
    assert len(validator.sessions) == 2


def test_the_run_goes_on_after_an_evaluation_has_failed(validator: ScriptedValidator) -> None:
    validator.run(script(validator.folder, evaluate="1 / int(weights['w'][0])"))
    zeros = validator.start().weights
    assert validator.evaluate(zeros).fields == {"error": f"ZeroDivisionError at train.py:12. {IN_LOG}"}
    assert validator.evaluate(ONES).fields == {"loss": 1}
    assert "Traceback" in validator.log


@pytest.mark.parametrize(
    ("train", "error"),
    [
        ("weights['v']", f"KeyError at train.py:9. {IN_LOG}"),
        ("None", "Weights must be a dict from names to arrays, but the code gave NoneType."),
        ("{'w': np.zeros(3)}", "the tensor w has the shape [3] instead of [2]"),
        ("__import__('sys').exit('no rows')", f"The code exited. {IN_LOG}"),
    ],
)
def test_an_error_of_a_round_ends_the_process(validator: ScriptedValidator, train: str, error: str) -> None:
    validator.run(script(validator.folder, train=train))
    validator.start()
    assert error in validator.train(ONES).fields["error"]
    assert validator.exit_code() == 1


@pytest.mark.parametrize("failing", ["float(CELL)", "{}[CELL]", "__import__('sys').exit(CELL)", "eval(CELL + '»')"])
def test_only_the_log_has_the_value_that_an_error_quotes(validator: ScriptedValidator, failing: str) -> None:
    failing = failing.replace("CELL", "'Jane' + 'Doe'")
    validator.run(script(validator.folder, train=failing, evaluate="float('Jane' + 'Doe')"))
    validator.start()
    errors = [validator.evaluate(ONES).fields["error"], validator.train(ONES).fields["error"]]
    assert [error.endswith(IN_LOG) and "Jane" not in error for error in errors] == [True, True]
    assert validator.exit_code() == 1
    assert "could not convert string to float: 'JaneDoe'" in validator.log


def test_too_many_weights_are_not_sent(validator: ScriptedValidator) -> None:
    validator.run(script(validator.folder))
    result = validator.start(maxWeights=1)
    assert result.fields["weights"] == 2
    assert result.weights == {}
    # The process stays, so it joins once the validator has more room.
    assert validator.start().weights != {}


def test_weights_of_another_model_are_refused(validator: ScriptedValidator) -> None:
    validator.run(script(validator.folder))
    validator.start()
    assert "the tensor w is missing" in validator.train({"v": np.ones(2)}).fields["error"]


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("import no_such_module", "The Python module no_such_module is not installed at train.py:1. Install"),
        ("\ndef train(:", "SyntaxError at train.py:2"),
        ("print('hello')", "The script ended without joining the training. Call murmuration.join"),
        ("raise SystemExit(3)", "The code exited with the status 3."),
    ],
)
def test_a_script_that_cannot_train_says_why(validator: ScriptedValidator, text: str, error: str) -> None:
    validator.run(write(validator.folder, text))
    assert validator.start().fields["error"].startswith(error)
    assert validator.exit_code() == 1


def test_a_script_that_is_started_directly_reports_its_error(validator: ScriptedValidator) -> None:
    validator.python(str(write(validator.folder, "import murmuration\nmurmuration.settings().config['rate']")))
    assert validator.start().fields == {"error": f"KeyError at train.py:2. {IN_LOG}"}
    assert validator.exit_code() == 1


def test_a_script_gets_its_arguments_its_modules_and_without_a_secret_the_seed(validator: ScriptedValidator) -> None:
    (validator.folder / "seed").unlink()
    (validator.folder / "code").mkdir()
    (validator.folder / "code" / "sizes.py").write_text("import sys\nSIZE = int(sys.argv[2])")
    text = "import murmuration, numpy, sizes\nmurmuration.serve({'w': numpy.random.rand(sizes.SIZE)}, None, None)"
    validator.run(write(validator.folder / "code", text), "--size", "3")
    np.testing.assert_allclose(validator.start(seed=5).weights["w"], np.random.RandomState(5).rand(3), rtol=1e-6)


def test_without_a_validator_a_script_trains_alone(tmp_path: Path) -> None:
    ended = python(str(script(tmp_path)))
    assert ended.returncode == 0
    assert "trains alone" in ended.stderr
    assert "round 3   loss 6" in ended.stderr


def test_check_compiles_a_script_without_running_it(tmp_path: Path) -> None:
    ended = python("-m", "murmuration", "check", str(write(tmp_path, "1 / 0")), "--config", "a=b=c")
    assert (ended.returncode, json.loads(ended.stdout)) == (0, {"kind": "script", "ignored": []})


def test_check_reports_a_syntax_error(tmp_path: Path) -> None:
    ended = python("-m", "murmuration", "check", str(write(tmp_path, "def train(:")))
    assert ended.returncode == 1
    assert json.loads(ended.stdout)["error"].startswith("SyntaxError at train.py:1")


def test_code_that_hangs_ends_and_shows_where(validator: ScriptedValidator) -> None:
    validator.run(script(validator.folder, train="__import__('time').sleep(600)"))
    validator.start(index=0, of=1)
    validator.offer({"do": "train", "round": 1, "index": 0, "of": 1, "timeoutSeconds": 0.2}, ONES)
    assert validator.exit_code() == 1
    assert "in train" in validator.log
