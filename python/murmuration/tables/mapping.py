"""Applies the mapping.json of a pulled folder to rows, as src/ml/data/mapping does."""

import json
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from .values import folded, is_listed, is_missing, is_null_word, number_of, plain_number, split_unit

Cell = str | float | int

_API_VERSION = "murmuration.dev/mapping/v1"
_MAX_EXACT = 2**53 - 1
_AMBIGUOUS = object()


class MappedColumn:
    """One of the `columns` of mapping.json."""

    def __init__(self, fields: dict[str, Any], missing_values: list[str], expected: dict[str, Any]) -> None:
        self.name: str = fields["name"]
        self.source: str = fields.get("from", self.name)
        self.is_absent: bool = fields.get("absent", False)
        self.factor = float(fields["factor"]) if "factor" in fields else None
        self._missing_values = missing_values
        self._expected = expected
        self._exact: dict[str, str] = dict.fromkeys(fields.get("unknown", []), "")
        self._exact |= {value: rule["to"] for rule in fields.get("values", []) for value in rule["from"]}
        self._alike: dict[str | float, Any] = {}
        for value, result in self._exact.items():
            key = _key_of(value, ".")
            self._alike[key] = result if self._alike.get(key, result) == result else _AMBIGUOUS

    def of(self, cell: Cell, decimal: str) -> Cell:
        text, mark = (cell, decimal) if isinstance(cell, str) else (repr(cell).removesuffix(".0"), ".")
        is_stated = is_listed(text, self._missing_values)
        if self.is_absent:
            if is_stated or is_missing(text) or is_null_word(text):
                return ""
            raise ValueError(
                f"The mapping says that column {self.name} is absent, but the rows have {cell!r} in it. "
                "Leave the column out, or pass mapping=False for the names and units of the Model."
            )
        result = self._exact.get(text, self._alike.get(_key_of(text, mark), _AMBIGUOUS))
        if isinstance(result, str):
            number = plain_number(result) if self._expected.get("kind") == "number" else None
            return result if number is None else number
        if self.factor is None or is_stated:
            return cell
        value = number_of(split_unit(text)[1], mark)
        return cell if value is None else float(f"{value * self.factor:.15g}")


def _key_of(cell: str, decimal: str) -> str | float:
    value = number_of(cell, decimal)
    return folded(cell) if value is None or abs(value) > _MAX_EXACT else value


class OwnMapping:
    """How the owner who has pulled a model writes its rows. Without fields, they are written as the Model has them."""

    def __init__(self, fields: dict[str, Any] | None = None, columns: Sequence[dict[str, Any]] = ()) -> None:
        fields = fields or {}
        expected = {folded(column.get("name", "")): column for column in columns}
        self._columns = {
            folded(one["name"]): MappedColumn(
                one, fields.get("missingValues", []), expected.get(folded(one["name"]), {})
            )
            for one in fields.get("columns", [])
        }
        self._label: str | None = fields.get("label")
        self.header: list[str] | None = fields.get("header")
        self.dialect: dict[str, str] = fields.get("dialect", {})

    def column(self, name: str | None) -> MappedColumn | None:
        return None if name is None else self._columns.get(folded(name))

    @property
    def label_factor(self) -> float:
        label = self.column(self._label)
        return (label and label.factor) or 1.0


def read_mapping(folder: Path) -> dict[str, Any] | None:
    """The content of mapping.json, if the folder has one."""
    path = folder / "mapping.json"
    if not path.is_file():
        return None
    fields: dict[str, Any] = json.loads(path.read_text(encoding="utf-8"))
    if fields.get("apiVersion") != _API_VERSION:
        raise ValueError(f"{path} has a format that this release does not know. Upgrade the package.")
    return fields
