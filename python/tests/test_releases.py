"""What scripts could use in earlier releases. The scripts in test/unit/releases have recorded it."""

import json
from pathlib import Path

import numpy as np
import pytest
from public_api import public_api
from scripted_validator import RECORDED

import murmuration

each_run = pytest.mark.parametrize("run", sorted(RECORDED.glob("*/runs")), ids=lambda path: path.parent.name)


@each_run
def test_all_names_and_parameters_remain_and_new_parameters_are_optional(run: Path) -> None:
    api = public_api()
    for name, recorded in json.loads((run / "python-api.json").read_text()).items():
        # No page of the manual has named this one.
        old = [one for one in recorded if not one.startswith("common_rounds")]
        assert api[name][: len(old)] == old, name
        assert all("=" in added for added in api[name][len(old) :]), name


@each_run
def test_pulled_weights_of_code_are_read(run: Path) -> None:
    weights = murmuration.load_weights(run / "pulled-code")
    assert {name: tensor.tolist() for name, tensor in weights.items()} == {"1.weight": [[pytest.approx(0.5, abs=0.01)]]}


@each_run
def test_a_pulled_model_of_a_table_gives_the_same_answers(run: Path) -> None:
    with pytest.warns(UserWarning, match="missing value in 2 of 10 rows"):
        answers = murmuration.TableModel(run / "pulled-table").predict_proba(run / "rows.csv")
    np.testing.assert_allclose(answers, json.loads((run / "answers.json").read_text()), atol=1e-6)


@pytest.mark.parametrize("study", sorted(RECORDED.glob("*/study")), ids=lambda path: path.parent.name)
def test_a_pulled_model_with_a_mapping_gives_the_same_answers(study: Path) -> None:
    answers = murmuration.TableModel(study / "risk").predict_proba(study / "rows.csv")
    np.testing.assert_allclose(answers, json.loads((study / "answers.json").read_text()), atol=1e-6)
