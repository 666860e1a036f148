"""Trains with the callback for Keras. With a pulled folder as its argument, it prints the accuracy on new rows."""

import sys

import keras
import numpy as np

import murmuration.keras


def rings(count: int, seed: int) -> tuple[np.ndarray, np.ndarray]:
    points = np.random.default_rng(seed).normal(size=(count, 2))
    return points, (np.linalg.norm(points, axis=1) > 1.18).astype(int)


# The frozen layer has the same weights in each process, as a pretrained one would.
frozen = keras.layers.Dense(32, "relu", kernel_initializer=keras.initializers.HeNormal(seed=1), trainable=False)
model = keras.Sequential(
    [keras.Input((2,)), frozen, keras.layers.BatchNormalization(momentum=0.8), keras.layers.Dense(1, "sigmoid")]
)
model.compile(keras.optimizers.Adam(0.02), "binary_crossentropy", metrics=["accuracy"])


def evaluate(seed: int) -> dict[str, float]:
    return model.evaluate(*rings(256, seed), batch_size=256, verbose=0, return_dict=True)


if len(sys.argv) > 1:
    murmuration.keras.load(model, sys.argv[1])
    print(evaluate(seed=200)["accuracy"])
else:
    index = murmuration.settings().index
    join = murmuration.keras.Join(lambda: evaluate(100 + index), rows=1600)
    model.fit(*rings(1600, index), batch_size=32, epochs=3, verbose=0, callbacks=[join])
