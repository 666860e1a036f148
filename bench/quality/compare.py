"""compare.py TASK TRAIN TEST: scores the answer of `murmur predict` on standard input, boosted trees and a linear model.

The label is the last column. Prints accuracy or R², and for classes the log loss, as JSON.
"""

import json
import sys

import numpy as np
from sklearn import ensemble, impute, linear_model, metrics, pipeline, preprocessing


def features_of(cells):
    try:
        return np.array([[float(cell or "nan")] for cell in cells])
    except ValueError:
        return cells[:, None] == np.unique(cells)


def scaled(model):
    return pipeline.make_pipeline(impute.SimpleImputer(), preprocessing.StandardScaler(), model)


task, *files = sys.argv[1:]
train, test = (np.loadtxt(file, str, delimiter=",", skiprows=1, comments=None) for file in files)
*columns, labels = np.vstack([train, test]).T
x, x_test = np.split(np.hstack([features_of(cells) for cells in columns]), [len(train)])
y, y_test = np.split(labels.astype(float) if task == "regression" else labels, [len(train)])
answer = json.load(sys.stdin)
ours = np.array(answer["predictions"])

if task == "regression":
    models = [ensemble.HistGradientBoostingRegressor(random_state=0), scaled(linear_model.LinearRegression())]
    answers = [ours, *(model.fit(x, y).predict(x_test) for model in models)]
    print(json.dumps({"scores": [metrics.r2_score(y_test, one) for one in answers], "losses": []}))
else:
    models = [ensemble.HistGradientBoostingClassifier(random_state=0), scaled(linear_model.LogisticRegression(max_iter=10_000))]
    classes = np.unique(y)
    names = answer.get("classes") or [str(number) for number in range(len(classes))]
    answers = [ours[:, [names.index(name) for name in classes]], *(model.fit(x, y).predict_proba(x_test) for model in models)]
    scores = [metrics.accuracy_score(y_test, classes[one.argmax(1)]) for one in answers]
    losses = [metrics.log_loss(y_test, one / one.sum(1, keepdims=True), labels=classes) for one in answers]
    print(json.dumps({"scores": scores, "losses": losses}))
