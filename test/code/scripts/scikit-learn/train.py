"""Trains a linear classifier of digits. With a pulled folder as its argument, it prints the accuracy on new rows."""

import sys

import numpy as np
from sklearn.datasets import load_digits
from sklearn.linear_model import SGDClassifier
from sklearn.metrics import log_loss

import murmuration

images, labels = load_digits(return_X_y=True)
images /= 16
order = np.random.default_rng(0).permutation(len(labels))
training, held_out, unseen = order[:1200], order[1200:1500], order[1500:]


def classifier(weights: murmuration.Weights) -> SGDClassifier:
    model = SGDClassifier("log_loss", learning_rate="constant", eta0=0.05)
    # The weights arrive as float32, and scikit-learn needs the type of the rows.
    model.coef_, model.intercept_ = weights["coef"].astype(float), weights["intercept"].astype(float)
    model.classes_ = np.arange(10)
    return model


def train(weights: murmuration.Weights, round: int) -> murmuration.Weights:
    settings = murmuration.settings()
    rows = training[settings.index :: settings.of]
    model = classifier(weights).partial_fit(images[rows], labels[rows])
    return {"coef": model.coef_, "intercept": model.intercept_}


def evaluate(weights: murmuration.Weights, rows: np.ndarray = held_out) -> dict[str, float]:
    model = classifier(weights)
    return {
        "loss": log_loss(labels[rows], model.predict_proba(images[rows])),
        "accuracy": model.score(images[rows], labels[rows]),
    }


if len(sys.argv) > 1:
    print(evaluate(murmuration.load_weights(sys.argv[1]), unseen)["accuracy"])
else:
    murmuration.serve({"coef": np.zeros((10, 64)), "intercept": np.zeros(10)}, train, evaluate, rounds=5)
