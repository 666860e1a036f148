"""Logistic regression on each part of the rows. Reads what banking77.ts gives from stdin, and prints the accuracies on the test rows.

C is chosen on the shared rows, as validators choose their version. A part that has these rows leaves them out until C is chosen.
"""

import json
import sys

import numpy as np
from sklearn.linear_model import LogisticRegression

given = json.load(sys.stdin)
labels = np.fromfile(given["labels"], dtype="<i4")
features = np.fromfile(given["features"], dtype="<f4").reshape(len(labels), -1)
features /= np.linalg.norm(features, axis=1, keepdims=True)


def accuracy(c, rows, held_out):
    model = LogisticRegression(C=c, max_iter=1000, tol=1e-5).fit(features[rows], labels[rows])
    return model.score(features[held_out], labels[held_out])


def tuned_accuracy(rows):
    own = np.setdiff1d(rows, given["shared"])
    best = max([10, 30, 100], key=lambda c: accuracy(c, own, given["shared"]))
    return accuracy(best, rows, given["test"])


print(json.dumps({"accuracies": [tuned_accuracy(rows) for rows in given["parts"]]}))
