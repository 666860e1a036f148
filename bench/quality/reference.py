"""Trains scikit-learn with its defaults on a fleet's rows, which are JSON on standard input.

Prints accuracy or R² on the test rows.
"""

import json
import sys
import warnings

import numpy as np
from sklearn.compose import TransformedTargetRegressor
from sklearn.exceptions import ConvergenceWarning
from sklearn.linear_model import LogisticRegression
from sklearn.neural_network import MLPRegressor
from sklearn.preprocessing import StandardScaler

warnings.simplefilter("ignore", ConvergenceWarning)
given = json.load(sys.stdin)
labels = np.array(given["labels"])
features = np.array(given["features"]).reshape(len(labels), -1)
if given["task"] == "regression":
    # Without standardised targets, it would not converge on prices.
    model = TransformedTargetRegressor(MLPRegressor(random_state=given["seed"]), transformer=StandardScaler())
else:
    model = LogisticRegression(max_iter=10_000)
model.fit(features[given["train"]], labels[given["train"]])
print(model.score(features[given["test"]], labels[given["test"]]))
