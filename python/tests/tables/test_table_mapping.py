"""Rows that are written as their owner has them give the features of rows that are written as the Model has them."""

import json
from pathlib import Path
from typing import Any

import pytest

from murmuration import TableModel

COLUMNS = [
    {"name": "weight", "kind": "number", "fill": 70},
    {"name": "sex", "kind": "category", "categories": ["female", "male"]},
    {"name": "chol", "kind": "number", "fill": 200},
]
MAPPING = {
    "apiVersion": "murmuration.dev/mapping/v1",
    "header": ["ill", "lbs", "sex"],
    "missingValues": ["-9"],
    "columns": [
        {"name": "weight", "from": "lbs", "factor": "0.5", "unknown": ["0"]},
        {"name": "sex", "values": [{"from": ["M", "1"], "to": "male"}, {"from": ["F"], "to": "female"}]},
        {"name": "chol", "absent": True},
    ],
}
EXPECTED = [[50, 0, 1, 200], [70, 1, 0, 200]]
pytestmark = pytest.mark.filterwarnings("ignore:Column")


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    columns = [COLUMNS[0] | {"missingValues": ["-9"]}, *COLUMNS[1:]]
    (tmp_path / "schema.json").write_text(json.dumps({"columns": columns, "features": 4, "classes": []}))
    (tmp_path / "mapping.json").write_text(json.dumps(MAPPING))
    return tmp_path


@pytest.mark.parametrize(
    "rows",
    [
        [{"lbs": 100, "sex": 1.0}, {"lbs": 0.0, "sex": "f"}],
        [{"lbs": "100", "sex": "M", "chol": None}, {"lbs": -9, "sex": "female"}],
        "sex;lbs\nM;100,0\nF;0,0\n",
        "1,100,M\n0,0,F\n",
        "100,M\n?,F\n",
    ],
)
def test_rows_are_read_with_the_mapping(folder: Path, rows: Any) -> None:
    if isinstance(rows, str):
        (folder / "rows.csv").write_text(rows)
        rows = folder / "rows.csv"
    assert TableModel(folder).features(rows).tolist() == EXPECTED


def test_rows_of_the_model_need_the_mapping_switched_off(folder: Path) -> None:
    rows = [{"weight": 50, "sex": "male", "chol": 180}]
    with pytest.raises(ValueError, match="lack columns that the model needs: lbs"):
        TableModel(folder).features(rows)
    assert TableModel(folder, mapping=False).features(rows).tolist() == [[50, 0, 1, 180]]


def test_a_value_in_an_absent_column_is_refused(folder: Path) -> None:
    with pytest.raises(ValueError, match="column chol is absent"):
        TableModel(folder).features([{"lbs": 100, "sex": "M", "chol": 5.2}])


@pytest.mark.filterwarnings("error:The rows")
def test_a_number_with_an_ambiguous_mark_is_not_guessed_in_silence(folder: Path) -> None:
    path, rows = folder / "rows.csv", [{"lbs": "5.500", "sex": "M"}]
    path.write_text("lbs;sex\n5.500;M\n")
    with pytest.raises(ValueError, match='decimal="comma"'):
        TableModel(folder).features(path)
    with pytest.warns(UserWarning, match='The rows .* read as 5.500.*decimal="comma"'):
        TableModel(folder).features(rows)
    for given in (path, rows):
        assert TableModel(folder, decimal="comma").features(given)[0, 0] == 2750
        assert TableModel(folder, decimal="point").features(given)[0, 0] == 2.75
    assert TableModel(folder).features([*rows, {"lbs": "5.5", "sex": "M"}])[:, 0].tolist() == [2.75, 2.75]
