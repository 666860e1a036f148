"""Predicts from the raw rows of a table with a model that `murmur pull` has written."""

import json
import os
from functools import cached_property
from pathlib import Path
from typing import Any, Literal

import numpy
from numpy.typing import NDArray

from .features import Column, features_of
from .mapping import OwnMapping, read_mapping
from .network import Network
from .rows import DECIMAL_MARKS, Numbers, Rows, cells_of


class TableModel:
    """A pulled model of a table. It encodes rows as `murmur predict` does, and needs only NumPy.

    Rows are a list of dicts, a pandas DataFrame, or the path of a CSV file with a header. Columns are found by their
    names, and others are left out. A cell that cannot be read raises a `ValueError` that names its row and column.

    If the folder has its owner's mapping, rows have that owner's names, spellings and units, and so have predicted
    quantities. With `mapping=False`, they have those of the Model.

    `decimal` is the decimal mark of numbers that rows have as texts. Without it, that of a CSV file is detected, and
    dicts and DataFrames have a point.
    """

    def __init__(
        self, folder: str | os.PathLike[str], *, mapping: bool = True, decimal: Literal["point", "comma"] | None = None
    ) -> None:
        if decimal is not None and decimal not in DECIMAL_MARKS:
            raise ValueError(f'decimal must be "point" or "comma", not {decimal!r}.')
        self._folder = Path(folder)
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
        self._columns = [Column(fields | dates) for fields in self._schema["columns"]]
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
        return self._features(rows).astype(numpy.float32)

    def _features(self, rows: Rows) -> NDArray[numpy.float64]:
        names = [column.name for column in self._columns]
        return features_of(cells_of(rows, names, self._mapping, self._numbers), self._columns)

    def _outputs(self, rows: Rows) -> NDArray[numpy.float64]:
        scaling = self._schema["scaling"]
        # In 64 bits, timestamps that differ by seconds stay different.
        centered = self._features(rows) - numpy.asarray(scaling.get("offset", 0.0))
        return self._network.run(centered * numpy.asarray(scaling["factor"]))

    @cached_property
    def _network(self) -> Network:
        return Network(self._folder)
