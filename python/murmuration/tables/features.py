"""Turns cells into features by the columns of schema.json, as src/ml/data/features.ts does."""

import re
from collections import Counter
from collections.abc import Hashable, Iterable
from functools import reduce
from operator import add
from typing import Any, Literal, NamedTuple

import numpy
from numpy.typing import NDArray

from .dates import Date, date_of
from .mapping import Cell
from .rows import Table
from .values import (
    boolean_of,
    folded,
    is_listed,
    is_missing,
    is_null_word,
    number_of,
    plain_number,
    plain_text,
    split_unit,
)
from .words import words_of

Problem = Literal["missing", "invalid"]
_CALENDAR_FEATURES = 3
# Longer numbers can differ and yet be the same float.
_MAX_CODE_DIGITS = 15
_DECIMAL = re.compile(r"[+-]?(\d+(\.\d*)?|\.\d+)", re.ASCII)
_EXPECTED = {
    "number": "a number",
    "boolean": "true or false",
    "date": "a date such as 2024-01-31",
    "category": "a category",
    "text": "a text",
}
_MAX_LISTED = 30
_MAX_SHOWN_LENGTH = 60
_WHOLE = re.compile(r"(-?\d+)[.,]0{1,2}", re.ASCII)


class Column:
    """One of the `columns` of schema.json."""

    def __init__(self, fields: dict[str, Any]) -> None:
        self._fields = fields
        self.name: str | None = fields.get("name")
        self.kind: str = fields["kind"]
        self._is_extended = "fill" in fields and fields["fill"] is None
        self._marks_empty = fields.get("empty") == "feature"
        self._has_codes = "codes" in fields
        self.is_open: bool = self._has_codes or self.kind == "text" or fields.get("open", False)
        """Whether values that the model does not know are usual. In a closed column, they are mistakes."""
        names: list[str] = fields.get("categories", fields.get("codes", []))
        self._words = {word: at for at, word in enumerate(fields.get("words", []))}
        self._exact = {name: at for at, name in enumerate(names)}
        self._loose = _unambiguous(map(_code_key if self._has_codes else folded, names))
        # The category 1.0 of one format is 1 in another. Of several such categories the first counts.
        self._numbers = {_number_in(name): at for at, name in reversed(list(enumerate(names)))}
        self._value_width = len(fields.get("categories", fields.get("effects", [0])))
        if self.kind == "date" and self._is_extended:
            self._value_width += _CALENDAR_FEATURES
        self.width = self._value_width + self._marks_empty

    def read(self, cell: Cell, decimal: str) -> list[float] | Problem:
        """Returns the features of a cell, or why it has none."""
        text = _text_of(cell)
        is_absent = text == "" if self.kind == "text" else is_missing(text) and text not in self._exact
        if is_absent or is_listed(text, self._fields.get("missingValues", [])):
            return "missing"
        if self.kind == "text":
            known = [self._words[word] for word in dict.fromkeys(words_of(text)) if word in self._words]
            return self._sums(known) + [0.0] * self._marks_empty if known else "invalid"
        if self.kind == "category":
            at = self._index_of(text)
            return "invalid" if at is None else self._category(at) + [0.0] * self._marks_empty
        is_number = self.kind == "number" and not isinstance(cell, str)
        value = plain_number(text) if is_number else self._value_of(text, decimal)
        if value is None:
            return "missing" if is_null_word(text) else "invalid"
        return self._measured(value) + [0.0] * self._marks_empty

    def replace(self, problem: Problem) -> list[float] | None:
        """Returns the features that stand for a missing cell or an unknown category, if the model has such."""
        if problem == "invalid" and self.kind == "text":
            return [0.0] * self.width
        if problem == "invalid" and self.kind != "category":
            return None
        fill = self._fields.get("fill")
        if fill is not None and not (problem == "invalid" and self.is_open):
            return self._category(self._exact[fill]) if self.kind == "category" else [fill]
        if "empty" not in self._fields and problem == "missing":
            return None
        mean = self._fields.get("mean")
        neutral = self._category(None) if mean is None else self._measured(Date(mean) if self.kind == "date" else mean)
        return neutral + [float(problem == "missing")] * self._marks_empty

    def expected(self) -> str:
        """Says what a cell must be."""
        names: list[str] = self._fields.get("categories", [])
        more = f" and {len(names) - _MAX_LISTED} more" if len(names) > _MAX_LISTED else ""
        return f"one of {', '.join(names[:_MAX_LISTED])}{more}" if names else _EXPECTED[self.kind]

    def _index_of(self, text: str) -> int | None:
        if plain_text(text) in self._exact:
            return self._exact[plain_text(text)]
        if self._has_codes:
            return self._loose.get(_code_key(plain_text(text)))
        number = _number_in(text)
        return self._loose.get(folded(text)) if number is None else self._numbers.get(number)

    def _category(self, at: int | None) -> list[float]:
        if self._has_codes:
            return [0.0 if at is None else effects[at] for effects in self._fields["effects"]]
        return [float(i == at) for i in range(self._value_width)]

    def _sums(self, words: list[int]) -> list[float]:
        # The built-in sum rounds differently from Python 3.12 on.
        return [reduce(add, (effects[at] for at in words), 0.0) for effects in self._fields["effects"]]

    def _value_of(self, text: str, decimal: str) -> float | Date | None:
        if self.kind == "boolean":
            return boolean_of(text)
        if self.kind == "date":
            return date_of(text, self._fields.get("dates"))
        unit, number = split_unit(text)
        expected = self._fields.get("unit")
        # The sign of a currency can be left out, but without a percent sign 0.05 could mean 5 %.
        fits = unit == expected or (unit is None and expected != "%")
        return number_of(number, decimal) if fits else None

    def _measured(self, value: float | Date) -> list[float]:
        if not isinstance(value, Date):
            return [value]
        return [value.wall_clock - value.offset, *(value.calendar() if self._is_extended else [])]


def _text_of(cell: Cell) -> str:
    return cell if isinstance(cell, str) else repr(cell).removesuffix(".0")


def _number_in(category: str) -> float | None:
    whole = _WHOLE.fullmatch(category)
    return plain_number(whole[1] if whole else category)


def _code_key(text: str) -> str | float:
    """Files differ in letter case, and the code 7.0 of one format is 7 in another. But 12E3 is not 12000."""
    is_number = _DECIMAL.fullmatch(text) and sum(map(str.isdigit, text)) <= _MAX_CODE_DIGITS
    return float(text) if is_number else folded(text)


def _unambiguous(keys: Iterable[Hashable]) -> dict[Any, int]:
    """The index of each key that occurs once."""
    listed = list(keys)
    counts = Counter(listed)
    return {key: at for at, key in enumerate(listed) if counts[key] == 1}


class Encoded(NamedTuple):
    features: NDArray[numpy.float64]
    """Not scaled."""
    filled: list[dict[str, Any]]
    """For each column with empty cells: `column`, and the indexes of their rows in `instances`."""
    unknown: list[dict[str, Any]]
    """The same for each `value` that the model does not know."""


def encode(table: Table, columns: list[Column], allow_unknown: bool) -> Encoded:
    """Reads all rows as src/ml/data/read-rows.ts does."""
    encoded = Encoded(numpy.zeros((len(table.rows), sum(column.width for column in columns))), [], [])
    start = 0
    for at, column in enumerate(columns):
        name = column.name or str(at + 1)
        filled: list[int] = []
        unknown: dict[str, list[int]] = {}
        for row, cells in enumerate(table.rows):
            values = column.read(cells[at], table.decimal)
            if isinstance(values, str):
                replacement = column.replace(values)
                found = f"The row at index {row} has {cells[at]!r} in column {name}, which must be {column.expected()}."
                if replacement is None:
                    raise ValueError(f"{found} Fix or remove the row.")
                if values == "missing":
                    filled.append(row)
                elif column.is_open or allow_unknown:
                    unknown.setdefault(_text_of(cells[at])[:_MAX_SHOWN_LENGTH], []).append(row)
                else:
                    raise ValueError(
                        f"{found} To predict such rows all the same, pass allow_unknown=True to TableModel."
                    )
                values = replacement
            encoded.features[row, start : start + column.width] = values
        if filled:
            encoded.filled.append({"column": name, "instances": filled})
        encoded.unknown.extend({"column": name, "value": value, "instances": rows} for value, rows in unknown.items())
        start += column.width
    empty_cells = Counter(row for cells in encoded.filled for row in cells["instances"])
    blank = min((row for row, count in empty_cells.items() if count == len(columns)), default=None)
    if blank is not None:
        raise ValueError(f"The row at index {blank} has no value at all. Fix or remove the row.")
    return encoded
