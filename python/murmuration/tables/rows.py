"""Takes the cells of a model's columns from dicts, a DataFrame or a CSV file."""

import codecs
import csv
import io
import numbers
import os
import re
import warnings
from collections.abc import Iterable, Mapping, Sequence
from datetime import date
from pathlib import Path
from typing import Any, NamedTuple, Protocol

from .mapping import Cell, OwnMapping
from .values import folded, split_unit


class DataFrame(Protocol):
    """What is needed of pandas, which is optional."""

    @property
    def columns(self) -> Any: ...

    def itertuples(self, *, index: bool, name: None) -> Iterable[tuple[Any, ...]]: ...


Rows = Iterable[Mapping[str, Any]] | DataFrame | str | os.PathLike[str]

DECIMAL_MARKS = {"point": ".", "comma": ","}
_STATE_DECIMAL = 'State the decimal mark with TableModel(folder, decimal="comma") or decimal="point".'
_SEPARATORS = ["\t", ";", ",", "|"]
_SNIFFED_ROWS = 200
# Numbers that can only have a decimal comma, such as 3,5 or 1.234,5, and those in which the mark can also group digits.
_DECIMAL_COMMA = re.compile(r"[+-]?(\d*,(\d{1,2}|\d{4,})|(0?|\d{4,}),\d{3}|\d{1,3}((\.\d{3})+,\d+|(\.\d{3}){2,}))")
_EITHER = re.compile(r"[+-]?[1-9]\d{0,2}[.,]\d{3}")
_SWAPPED_MARKS = str.maketrans(".,", ",.")
_THOUSANDS = re.compile(r"(?<=\d)[\s'\u2019](?=\d{3}(?!\d))")


class Table(NamedTuple):
    rows: list[list[Cell]]
    """The cells of the model's columns, in their order."""
    decimal: str = "."


class _Wanted(NamedTuple):
    names: list[str | None]
    """As the rows have them."""
    absent: set[str]
    """Those that the rows need not have. Their place is then -1."""


class Numbers(NamedTuple):
    """What is known about the numbers that rows have as texts."""

    decimal: str | None = None
    """The name of the decimal mark, if the caller has stated it."""
    places: Sequence[int] = ()
    """Which of the model's columns have numbers."""


def cells_of(
    rows: Rows, wanted: list[str | None], mapping: OwnMapping | None = None, written: Numbers | None = None
) -> Table:
    """Finds the columns by the names in `wanted`. If the model has none, rows must have exactly its columns."""
    written = written or Numbers()
    mapping = mapping or OwnMapping()
    mapped = [mapping.column(name) for name in wanted]
    names = [name if column is None else column.source for name, column in zip(wanted, mapped, strict=True)]
    columns = _Wanted(names, {column.name for column in mapped if column and column.is_absent})
    stated = DECIMAL_MARKS.get(written.decimal or mapping.dialect.get("decimal", ""))
    if isinstance(rows, (str, os.PathLike)):
        table = _read_csv(Path(rows), columns, mapping, stated)
    else:
        table = Table(_stored_cells(rows, columns), stated or ".")
        if stated is None:
            _warn_of_ambiguous([cells[at] for cells in table.rows for at in written.places])
    for at, column in enumerate(mapped):
        if column is not None:
            for cells in table.rows:
                cells[at] = column.of(cells[at], table.decimal)
    return table


def _warn_of_ambiguous(cells: list[Cell]) -> None:
    """Without a stated mark, texts have a decimal point. That is doubtful unless one of them shows it."""
    texts = [_number_in(cell) for cell in cells if isinstance(cell, str)]
    ambiguous = next((text for text in texts if _EITHER.fullmatch(text)), None)
    if ambiguous is not None and not any(map(_has_decimal_point, texts)):
        found = f"The rows have the text {ambiguous}, in which the mark can separate thousands or decimals."
        warnings.warn(f"{found} It is read as {ambiguous.replace(',', '')}. {_STATE_DECIMAL}", stacklevel=7)


def _stored_cells(rows: Iterable[Mapping[str, Any]] | DataFrame, wanted: _Wanted) -> list[list[Cell]]:
    if hasattr(rows, "itertuples") and hasattr(rows, "columns"):
        places = _places(list(rows.columns), wanted)
        return [_picked(row, places) for row in rows.itertuples(index=False, name=None)]
    cells = []
    places_by_names: dict[tuple[str, ...], list[int]] = {}
    for row in rows:
        if not isinstance(row, Mapping):
            raise TypeError("Rows must be a list of dicts, a DataFrame or the path of a CSV file.")
        names, values = tuple(row), list(row.values())
        if names not in places_by_names:
            places_by_names[names] = _places(names, wanted)
        cells.append(_picked(values, places_by_names[names]))
    return cells


def _picked(values: Sequence[Any], places: list[int]) -> list[Cell]:
    return ["" if at < 0 else _cell(values[at]) for at in places]


def _cell(value: Any) -> Cell:
    if isinstance(value, str):
        return value.strip()
    if value is None or type(value).__name__ in ("NaTType", "NAType") or value != value:
        return ""
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, numbers.Real) and not isinstance(value, bool):
        return int(value) if isinstance(value, numbers.Integral) else float(value)
    return str(value)


def _places(given: Sequence[Any], columns: _Wanted) -> list[int]:
    wanted = columns.names
    if all(name is None for name in wanted):
        if len(given) != len(wanted):
            raise ValueError(f"The rows have {len(given)} columns, but the model takes {len(wanted)} without names.")
        return list(range(len(wanted)))
    exact: dict[str, int] = {}
    for at, name in enumerate(str(one).strip() for one in given):
        # Columns with the same name are called a, a.1, a.2.
        repeats = (f"{name}.{count}" for count in range(1, len(given)))
        exact[next(one for one in repeats if one not in exact) if name in exact else name] = at
    loose = {folded(name): at for name, at in reversed(exact.items())}
    places = [exact.get(name or "", loose.get(folded(name or ""), -1)) for name in wanted]
    lacking = [str(name) for name, at in zip(wanted, places, strict=True) if at < 0 and name not in columns.absent]
    if lacking:
        raise ValueError(f"The rows lack columns that the model needs: {', '.join(lacking)}. Add or rename them.")
    return places


def _read_csv(path: Path, wanted: _Wanted, mapping: OwnMapping, stated: str | None) -> Table:
    text = _decoded(path.read_bytes())
    first_line = text.lstrip().partition("\n")[0]
    separator = max(_SEPARATORS, key=first_line.count) if any(one in first_line for one in _SEPARATORS) else "\t"
    reader = csv.reader(io.StringIO(text, newline=""), delimiter=separator, skipinitialspace=True)
    stripped = ([cell.strip() for cell in record] for record in reader)
    records = [record for record in stripped if any(record)]
    if not records:
        raise ValueError(f"{path} is empty.")
    header = _header_of(records[0], wanted, mapping.header, path)
    places = _places(header, wanted)
    if any(wanted.names):
        # Exports that were appended to each other can spell their header in different letter cases.
        names = [name.lower() for name in header]
        records = [record for record in records if [cell.lower() for cell in record] != names]
    for row, record in enumerate(records):
        if len(record) <= max(places) or any(record[len(header) :]):
            found = f"The row at index {row} of {path} has {len(record)} columns"
            raise ValueError(f"{found}, but the table has {len(header)}. Fix or remove the row.")
    decimal = stated or _decimal_of(records[:_SNIFFED_ROWS], separator, path)
    return Table([_picked(record, places) for record in records], decimal)


def _header_of(first: list[str], wanted: _Wanted, given: list[str] | None, path: Path) -> list[str]:
    """The first record, unless the mapping names the columns of files that have no header."""
    inputs = {folded(name or "") for name in wanted.names}
    if given is None or 2 * len(inputs & set(map(folded, first))) >= len(inputs):
        return first
    # A file to predict need not have the label.
    for names in (given, [name for name in given if folded(name) in inputs]):
        if len(names) == len(first) and len(names) >= len(given) - 1:
            return names
    raise ValueError(
        f"{path} has no header and {len(first)} columns, but the mapping names {len(given)}. Add a header."
    )


def _decoded(content: bytes) -> str:
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return content.decode("utf-16")
    try:
        return content.decode("utf-8-sig")
    except UnicodeDecodeError:
        return content.decode("windows-1252")


def _number_in(cell: str) -> str:
    return _THOUSANDS.sub("", split_unit(cell)[1])


def _has_decimal_point(number: str) -> bool:
    return bool(_DECIMAL_COMMA.fullmatch(number.translate(_SWAPPED_MARKS)))


def _decimal_of(records: list[list[str]], separator: str, path: Path) -> str:
    cells = [_number_in(cell) for record in records for cell in record]
    commas = sum(bool(_DECIMAL_COMMA.fullmatch(cell)) for cell in cells)
    points = sum(map(_has_decimal_point, cells))
    ambiguous = next((cell for cell in cells if _EITHER.fullmatch(cell)), None)
    if commas == points and separator != "," and ambiguous is not None:
        found = f"{path} has {ambiguous}, in which the mark can separate thousands or decimals."
        raise ValueError(f"{found} {_STATE_DECIMAL}")
    return "," if commas > points else "."
