"""Predicts from the raw rows of a table with a model that `murmur pull` has written."""

import json
import os
import warnings
from functools import cached_property
from itertools import groupby
from pathlib import Path
from typing import Any, Literal

import numpy
from numpy.typing import NDArray

from .features import Column, Encoded, encode
from .mapping import OwnMapping, read_mapping
from .network import Network
from .rows import DECIMAL_MARKS, Numbers, Rows, cells_of


class TableModel:
    """A pulled model of a table. It encodes rows as `murmur predict` does, and needs only NumPy.

    Rows are a list of dicts, a pandas DataFrame, or the path of a CSV file with a header. Columns are found by their
    names, and others are left out. A cell that cannot be read raises a `ValueError` that names its row and column.

    If the folder has its owner's mapping, rows have that owner's names, spellings and units, and so have predicted
    quantities. With `mapping=False`, they have those of the Model.

    `decimal` is the decimal mark of numbers that rows have as texts. Without it, the mapping's applies. Without that,
    the mark of a CSV file is detected, and dicts and DataFrames have a point.

    An unknown value of a closed category is refused, unless `allow_unknown` is set. A warning names each column with
    cells that were filled in or are unknown, and `replaced_cells` lists them.
    """

    def __init__(
        self,
        folder: str | os.PathLike[str],
        *,
        mapping: bool = True,
        decimal: Literal["point", "comma"] | None = None,
        allow_unknown: bool = False,
    ) -> None:
        if decimal is not None and decimal not in DECIMAL_MARKS:
            raise ValueError(f'decimal must be "point" or "comma", not {decimal!r}.')
        self._folder = Path(folder)
        self._allow_unknown = allow_unknown
        path = self._folder / "schema.json"
        if not path.is_file():
            raise FileNotFoundError(f"{path} does not exist. Give the folder that murmur pull has written.")
        self._schema: dict[str, Any] = json.loads(path.read_text(encoding="utf-8"))
        if "columns" not in self._schema:
            raise ValueError(f"The model in {self._folder} takes images, arrays or texts, and no table.")
        self.mapping: dict[str, Any] | None = read_mapping(self._folder) if mapping else None
        """The content of mapping.json, if it is applied."""
        self._mapping = OwnMapping(self.mapping, self._schema["columns"])
        dates = {"dates": self._mapping.dialect["dates"]} if "dates" in self._mapping.dialect else {}
        stated = _stated_in(self._folder)
        self._columns = [Column(stated | fields | dates) for fields in self._schema["columns"]]
        if sum(column.width for column in self._columns) != self._schema["features"]:
            raise ValueError(f"{path} has an encoding that this release does not know. Upgrade the package.")
        self._numbers = Numbers(decimal, [at for at, column in enumerate(self._columns) if column.kind == "number"])
        self.classes: list[str] = self._schema["classes"]
        """The names of the classes, in the order of the probabilities. Empty for regression."""

    def predict(self, rows: Rows) -> list[str] | list[float]:
        """Returns the most likely class of each row, or its quantity in the unit of the label."""
        outputs = self._outputs(rows)
        if not self.classes:
            return [float(quantity) / self._mapping.label_factor for quantity in outputs[:, 0]]
        return [self.classes[best] for best in outputs.argmax(axis=1)]

    def predict_proba(self, rows: Rows) -> NDArray[numpy.float64]:
        """Returns the probability of each of `classes` for each row."""
        if not self.classes:
            raise ValueError("This model predicts a quantity, which has no probabilities. Use predict.")
        return self._outputs(rows)

    def features(self, rows: Rows) -> NDArray[numpy.float32]:
        """Returns the input of `model.onnx` and `model.keras` for these rows, in the units of the Model."""
        return self._features(rows, stacklevel=3).astype(numpy.float32)

    def replaced_cells(self, rows: Rows) -> dict[str, list[dict[str, Any]]]:
        """Returns `filled` and `unknown`, as the answer of a validator has them."""
        encoded = self._encoded(rows)
        return {"filled": encoded.filled, "unknown": encoded.unknown}

    def _encoded(self, rows: Rows) -> Encoded:
        names = [column.name for column in self._columns]
        return encode(cells_of(rows, names, self._mapping, self._numbers), self._columns, self._allow_unknown)

    def _features(self, rows: Rows, stacklevel: int) -> NDArray[numpy.float64]:
        features, filled, unknown = self._encoded(rows)
        for column in _by_column(filled):
            warnings.warn(_note_on(column, "a missing value", len(features)), stacklevel=stacklevel)
        for column in _by_column(unknown):
            what = f"a value that the model does not know, such as {column[0]['value']!r},"
            warnings.warn(_note_on(column, what, len(features)), stacklevel=stacklevel)
        return features

    def _outputs(self, rows: Rows) -> NDArray[numpy.float64]:
        scaling = self._schema["scaling"]
        # In 64 bits, timestamps that differ by seconds stay different.
        centered = self._features(rows, stacklevel=4) - numpy.asarray(scaling.get("offset", 0.0))
        return self._network.run(centered * numpy.asarray(scaling["factor"]))

    @cached_property
    def _network(self) -> Network:
        return Network(self._folder)


def _stated_in(folder: Path) -> dict[str, list[str]]:
    """`data.missingValues` holds for every column, but schema.json has it only where such a value occurred."""
    path = folder / "murmuration.json"
    pulled = json.loads(path.read_text(encoding="utf-8")) if path.is_file() else {}
    return {"missingValues": pulled.get("missingValues", [])}


def _by_column(cells: list[dict[str, Any]]) -> list[list[dict[str, Any]]]:
    return [list(same) for _, same in groupby(cells, lambda one: one["column"])]


def _note_on(cells: list[dict[str, Any]], what: str, rows: int) -> str:
    count, first = sum(len(one["instances"]) for one in cells), cells[0]
    return f"Column {first['column']} has {what} in {count} of {rows} rows, first at index {first['instances'][0]}."
