"""Takes training steps with NumPy. Reads lines of JSON from stdin, and answers each with the CPU seconds that the steps took."""

import json
import sys
import time

import numpy as np
from numpy_network import gradients

RATE = 0.1
CLASSES = 10


def glorot(draw, *shape):
    most = np.sqrt(6 / (np.prod(shape[:-1]) + shape[-1]))
    return draw.uniform(-most, most, shape).astype(np.float32)


def step(weights, data, labels):
    for weight, gradient in zip(weights, gradients(weights, data, labels)):
        gradient *= RATE
        weight -= gradient


def stepper(given):
    """A function that takes one step of a model."""
    draw = np.random.default_rng(1)
    rows, columns, hidden = given["rows"], given["columns"], given["hidden"]
    data = draw.random((rows, columns), dtype=np.float32)
    labels = np.arange(rows) % CLASSES
    if hidden is None:
        side = int(np.sqrt(columns))
        shapes = [(3, 3, 1, 8), (3, 3, 8, 16), ((side // 4) ** 2 * 16, CLASSES)]
    else:
        shapes = [(columns, hidden), (hidden, CLASSES)]
    weights = [one for shape in shapes for one in (glorot(draw, *shape), np.zeros(shape[-1], np.float32))]
    return lambda: step(weights, data, labels)


steppers = {}
for line in sys.stdin:
    given = json.loads(line)
    take_step = steppers.setdefault(given["name"], stepper(given))
    started = time.process_time()
    for _ in range(given["steps"]):
        take_step()
    print(time.process_time() - started, flush=True)
