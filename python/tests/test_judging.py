"""The task `score`, by which a site judges the changes of other owners."""

import numpy as np
import pytest
from scripted_validator import ScriptedValidator, begin

from murmuration import CodeError
from murmuration.judging import Validation

SCRIPT = """
import numpy as np, murmuration
rows = np.arange(600.0)[:, None], np.arange(600) % 2
murmuration.serve(
    {"w": np.zeros((1, 2))}, lambda weights, round: weights, lambda weights: 1.0,
    predict=lambda weights, x: x @ weights["w"], validation=rows,
)
"""
WEIGHTS = {"w": np.array([[2, -1]], np.float32)}


def test_it_gives_the_scores_of_some_rows_with_the_weights_of_the_task(validator: ScriptedValidator) -> None:
    assert begin(validator, SCRIPT).fields["scores"] is True
    given = validator.ask({"do": "score"}, WEIGHTS).weights
    assert (given["scores"].shape, given["scores"][1].tolist(), given["labels"][1]) == ((200, 2), [6, -3], 1)


def test_an_error_does_not_end_the_run(validator: ScriptedValidator) -> None:
    begin(validator, SCRIPT.replace("% 2", "% 3 + 1").replace("600", "6"))
    assert "validation has further classes" in validator.ask({"do": "score"}, WEIGHTS).fields["error"]
    assert validator.train(WEIGHTS).weights.keys() == {"w"}


@pytest.mark.parametrize(
    "outputs", [[[0, 2], [0, -1]], [2, -1], [[0.1192, 0.8808], [0.7311, 0.2689]], [0.8808, 0.2689]]
)
def test_logits_and_probabilities_give_the_same(outputs: list[float]) -> None:
    scores = Validation(([1, 2], [1, 0]), print).result_of(outputs)["scores"]
    assert scores[:, 1] - scores[:, 0] == pytest.approx([2, -1], abs=1e-3)


@pytest.mark.parametrize(
    ("given", "says"),
    [
        ([1, 2, 3], "a pair"),
        (([1], [0.5]), "numbers of classes"),
        (([1], ["ill"]), "numbers of classes"),
        (([1], [0, 1]), "one for each"),
    ],
)
def test_other_rows_are_refused(given: object, says: str) -> None:
    with pytest.raises(CodeError, match=says):
        Validation(given, print)
