"""Data and model for a run of Flower: the same rows, layers and initial weights as in our fleet."""

import json
import os
import threading
from dataclasses import dataclass

import numpy as np
from numpy_network import forward, gradients


@dataclass(frozen=True)
class Task:
    """What processes/flower.ts writes."""

    address: str
    evaluated_rounds: list
    local_steps: int
    batch_size: int
    learning_rate: float
    momentum: float
    max_velocity: float
    weight_decay: float
    start: list
    features: np.ndarray
    labels: np.ndarray
    test: np.ndarray
    parts: list


def read(path):
    with open(path, encoding="utf8") as file:
        given = json.load(file)
    labels = np.fromfile(given["labels"], dtype="<i4")
    return Task(
        address=given["address"],
        evaluated_rounds=given["evaluatedRounds"],
        local_steps=given["localSteps"],
        batch_size=given["batchSize"],
        learning_rate=given["learningRate"],
        momentum=given["momentum"],
        max_velocity=given["maxVelocity"],
        weight_decay=given["weightDecay"],
        start=[np.array(one["values"], np.float32).reshape(one["shape"]) for one in given["start"]],
        features=np.fromfile(given["features"], dtype="<f4").reshape(len(labels), -1),
        labels=labels,
        test=np.array(given["test"]),
        parts=[np.array(part) for part in given["parts"]],
    )


def end_with_bench():
    """Ends this process when stdin closes, which happens when the benchmark ends."""

    def watch():
        while os.read(0, 1024):
            pass
        os._exit(1)

    threading.Thread(target=watch, daemon=True).start()


def step(weights, velocity, features, labels, task):
    """One step of gradient descent with momentum and a limited velocity, in place, as validators take it."""
    for speed, gradient in zip(velocity, gradients(weights, features, labels)):
        speed *= task.momentum
        speed += gradient
    norm = sum(float(np.vdot(speed, speed)) for speed in velocity) ** 0.5
    for weight, speed in zip(weights, velocity):
        if task.momentum > 0 and norm > task.max_velocity:
            speed *= task.max_velocity / norm
        if task.weight_decay > 0 and weight.ndim > 1:
            weight *= 1 - task.learning_rate * task.weight_decay
        weight -= task.learning_rate * speed


def accuracy(weights, task):
    out, _ = forward(weights, task.features[task.test])
    return float((out.argmax(axis=1) == task.labels[task.test]).mean())


class Batches:
    """Endless mini-batches: shuffles the rows in each epoch, and drops an incomplete last batch."""

    def __init__(self, rows, size, seed):
        self._rows = rows.copy()
        self._size = min(size, len(rows))
        self._draw = np.random.default_rng(seed)
        self._used = len(rows)

    def next(self):
        if self._used + self._size > len(self._rows):
            self._draw.shuffle(self._rows)
            self._used = 0
        self._used += self._size
        return self._rows[self._used - self._size : self._used]
