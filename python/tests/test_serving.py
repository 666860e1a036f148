"""A script with plain functions in a serving pod."""

from pathlib import Path

import numpy as np
import pytest
from scripted_validator import ScriptedValidator, begin
from serving_validator import ServingValidator

SCRIPT = """
import numpy as np, murmuration

def predict(weights, *single, **named):
    assert murmuration.settings().serving
    return RESULT

murmuration.serve({"w": np.zeros(3)}, lambda weights, round: weights, lambda weights: 1.0, predict=predict)
"""
FIRST = {"w": np.array([1, 2, 3], np.float32)}


def served(folder: Path, result: str) -> ServingValidator:
    pod = ServingValidator(folder, SCRIPT.replace("RESULT", result))
    assert pod.load("first", FIRST) is None
    return pod


def test_the_validator_learns_in_training_whether_the_code_predicts(validator: ScriptedValidator) -> None:
    assert begin(validator, SCRIPT).fields["predicts"] is True
    validator.replace_pod()
    assert "predicts" not in begin(validator, SCRIPT.replace(", predict=predict", "")).fields


def test_each_batch_gets_the_weights_of_its_version(tmp_path: Path) -> None:
    with served(tmp_path, 'single[0] @ weights["w"]') as pod:
        assert pod.load("second", {"w": -FIRST["w"]}) is None
        assert "has the shape [2]" in str(pod.load("other", {"w": np.ones(2, np.float32)}))
        answers = [pod.predict(one, x=[[1, 1, 1]])["outputs"].tolist() for one in ("first", "second", "first")]
    assert answers == [[6], [-6], [6]]


def test_whole_numbers_of_json_become_integers_only_if_the_code_needs_that(tmp_path: Path) -> None:
    with served(tmp_path, '{"picked": weights["w"][named["ids"]], "half": named["x"] / 2}') as pod:
        assert pod.predict("first", ids=[2, 0], x=[1, 3])["picked"].tolist() == [3, 1]
        assert pod.predict("first", ids=[1], x=[0.5])["half"].tolist() == [0.25]
        assert "IndexError at served.py:6" in pod.predict("first", ids=[0.5], x=[1])


def test_only_the_inputs_that_need_it_become_integers(tmp_path: Path) -> None:
    picked = 'weights["w"][named["a"]] + weights["w"][named["b"]]'
    with served(tmp_path, f'{picked} + np.divide(named["x"], 2, out=named["x"])') as pod:
        assert pod.predict("first", a=[2], b=[0], x=[1])["outputs"].tolist() == [4.5]


def test_many_inputs_become_integers_together(tmp_path: Path) -> None:
    with served(tmp_path, 'sum(weights["w"][one] for one in named.values())') as pod:
        assert pod.predict("first", **{f"id{at}": [1] for at in range(30)})["outputs"].tolist() == [60]


def test_a_large_whole_number_is_not_rounded(tmp_path: Path) -> None:
    with served(tmp_path, '{"same": single[0], "type": [str(single[0].dtype)]}') as pod:
        large, small = (pod.predict("first", x=[[number, 0.5]]) for number in (123456789, 2**24))
    assert (large["same"].tolist(), small["type"]) == ([[123456789, 0.5]], ["float32"])


def test_an_id_stays_exact_among_many_amounts_that_must_be_rounded(tmp_path: Path) -> None:
    amounts = 'sum(one.astype(np.float32, casting="no") for name, one in named.items() if name != "id")'
    with served(tmp_path, f'{{"id": named["id"], "sum": {amounts}}}') as pod:
        small = {f"x{at}": [0] for at in range(30)}
        for _ in range(2):
            answer = pod.predict("first", **small, a=[2**25], b=[2**25], id=[123456789])
            assert (answer["id"].tolist(), answer["sum"].tolist()) == ([123456789], [2**26])


def test_an_id_stays_exact_after_a_request_that_needed_it_rounded(tmp_path: Path) -> None:
    with served(tmp_path, 'named["id"].astype(np.float32, casting="no") if named["odd"][0] else named["id"]') as pod:
        pod.predict("first", id=[123456789], odd=[1])
        assert pod.predict("first", id=[123456789], odd=[0])["outputs"].tolist() == [123456789]


@pytest.mark.parametrize(
    ("result", "expected"),
    [
        ("[one.upper() for one in single[0]]", {"outputs": ["Ä\0", b"\xff"]}),
        (
            "[{'size': len(one), 'kind': type(one).__name__} for one in single[0]]",
            {"size": [2, 1], "kind": ["str", "bytes"]},
        ),
        ("(np.ones(2, bool), np.eye(2, dtype=np.float16))", {"output_0": [True, True], "output_1": [[1, 0], [0, 1]]}),
    ],
)
def test_texts_files_and_several_outputs_arrive_as_they_are(tmp_path: Path, result: str, expected: object) -> None:
    with served(tmp_path, result) as pod:
        outputs = pod.predict("first", x=["ä\0", b"\xff"])
    assert {name: one if isinstance(one, list) else one.tolist() for name, one in outputs.items()} == expected


@pytest.mark.parametrize(
    ("result", "words"),
    [
        ("1.5", "one entry for each row"),
        ("[object()]", "has a value of the type object"),
        ('weights["w"].fill(0)', "ValueError"),
    ],
)
def test_what_cannot_be_an_answer_is_an_error_of_that_batch(tmp_path: Path, result: str, words: str) -> None:
    with served(tmp_path, result) as pod:
        assert words in pod.predict("first", x=[1])
