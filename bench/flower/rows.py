"""Rows that stand in for the data sets of the quickstarts.

The library `datasets` looks for a folder with the name of a data set before it asks the hub. So an app that has a
folder uoft-cs/cifar10 reads that, and none of its lines has to change.
"""

import csv
from pathlib import Path

import numpy as np
from datasets import Dataset, DatasetDict, concatenate_datasets
from mlxtend.data import mnist_data
from PIL import Image
from sklearn.datasets import load_iris

TICKETS = Path(__file__).parents[2] / "samples/text-classifier/tickets.csv"
# The tickets alone would give a node two steps in a round.
TICKET_COPIES = 16


def mnist() -> DatasetDict:
    pixels, labels = mnist_data()
    return _split({"image": [Image.fromarray(one) for one in _squares(pixels)], "label": labels}, 1000)


def mnist_as_cifar() -> DatasetDict:
    pixels, labels = mnist_data()
    images = [Image.fromarray(np.pad(one, 2)).convert("RGB") for one in _squares(pixels)]
    return _split({"img": images, "label": labels}, 1000)


def iris() -> DatasetDict:
    features, labels = load_iris(return_X_y=True)
    names = ["sepal_length", "sepal_width", "petal_length", "petal_width"]
    return _split({**dict(zip(names, features.T, strict=True)), "species": labels}, 50)


def tickets() -> DatasetDict:
    """The label says whether a ticket is about money."""
    with TICKETS.open(encoding="utf-8") as file:
        rows = list(csv.DictReader(file))
    labels = [int(row["category"] in ("billing", "returns")) for row in rows]
    splits = _split({"text": [row["text"] for row in rows], "label": labels}, 60)
    splits["train"] = concatenate_datasets([splits["train"]] * TICKET_COPIES)
    return splits


def _squares(pixels: np.ndarray) -> np.ndarray:
    return pixels.reshape(-1, 28, 28).astype(np.uint8)


def _split(columns: dict[str, object], held_out: int) -> DatasetDict:
    return Dataset.from_dict(columns).train_test_split(test_size=held_out, seed=0)
