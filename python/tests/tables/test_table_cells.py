"""Compares the features of cells with those that test/unit/python/table-cells.test.ts has recorded."""

import json
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import numpy
import pytest

from murmuration.tables.features import Column, encode
from murmuration.tables.rows import Rows, cells_of

RECORDED = [json.loads(line) for line in (Path(__file__).parent / "recorded.jsonl").read_text("utf-8").splitlines()]
COLUMNS = [
    Column({"name": "price", "kind": "number", "fill": 7}),
    Column({"name": "city", "kind": "category", "categories": ["01", "Köln"], "fill": None, "empty": "feature"}),
]
OTHER = Column({"name": "other", "kind": "number"})


def features(rows: Rows, columns: list[Column] = COLUMNS, allow_unknown: bool = False) -> list[list[float]]:
    return encode(cells_of(rows, [column.name for column in columns]), columns, allow_unknown).features.tolist()


@pytest.mark.parametrize("case", RECORDED, ids=lambda case: case["column"]["name"])
def test_a_cell_has_the_features_that_murmur_predict_gives_it(case: dict[str, Any]) -> None:
    column = Column(case["column"])
    for cell, expected in case["cells"]:
        rows = [{column.name or "": cell, "other": 1}]
        if expected is None:
            with pytest.raises(ValueError, match="Fix or remove the row"):
                features(rows, [column, OTHER], allow_unknown=True)
        else:
            assert numpy.float32(features(rows, [column, OTHER], allow_unknown=True)[0][:-1]).tolist() == expected, cell


def test_python_values_are_read_like_their_text() -> None:
    rows = [{"City": 1.0, "price": numpy.int64(3), "other": object()}, {"price": 2, "city": float("nan")}]
    assert features(rows) == [[3, 1, 0, 0], [2, 0, 0, 1]]


def test_a_datetime_keeps_its_local_hour() -> None:
    time = datetime(2024, 3, 31, 23, 30, tzinfo=timezone(timedelta(hours=-5)))
    column = Column({"name": "at", "kind": "date", "fill": None})
    assert features([{"at": time}], [column]) == [[time.timestamp(), 23, 7, 3]]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "windows-1252"])
def test_a_csv_file_is_read_as_a_spreadsheet_saves_it(tmp_path: Path, encoding: str) -> None:
    (tmp_path / "rows.csv").write_bytes("CITY;price\r\n;\r\nKÖLN;1.234,5\r\n".encode(encoding))
    assert features(tmp_path / "rows.csv") == [[1234.5, 0, 1, 0]]


def test_a_repeated_header_is_left_out_in_any_letter_case(tmp_path: Path) -> None:
    (tmp_path / "rows.csv").write_text("city,price\nKöln,1\ncity,price\nKöln,2\nCity,PRICE\nKöln,3\n", encoding="utf-8")
    assert [row[0] for row in features(tmp_path / "rows.csv")] == [1, 2, 3]


def test_an_unknown_category_is_refused_with_the_known_ones_unless_it_is_allowed() -> None:
    rows = [{"price": 1, "city": "Bonn"}]
    with pytest.raises(ValueError, match=r"'Bonn' in column city, which must be one of 01, Köln\. .*allow_unknown"):
        features(rows)
    assert features(rows, allow_unknown=True) == [[1, 0, 0, 0]]


def test_a_row_without_any_value_is_refused() -> None:
    with pytest.raises(ValueError, match="index 1 has no value at all"):
        features([{"price": None, "city": "01"}, {"price": None, "city": ""}])


def test_a_missing_column_is_named() -> None:
    with pytest.raises(ValueError, match="lack columns that the model needs: city"):
        features([{"price": 1}])
