"""Plain FedAvg of softmax regression, which shares no code with the product.

It reads a case as JSON, and prints the weights after each round.
"""

import json
import sys

import numpy as np

case = json.load(sys.stdin)


def train(weights, site, number):
    x = np.array([[*row["x"], 1] for row in site["rows"]])
    y = np.eye(case["classes"])[[row["y"] for row in site["rows"]]]
    for step in range(number * site["steps"], (number + 1) * site["steps"]):
        batch = (step * case["batch"] + np.arange(case["batch"])) % len(x)
        logits = x[batch] @ weights.T
        raised = np.exp(logits - logits.max(1, keepdims=True))
        errors = raised / raised.sum(1, keepdims=True) - y[batch]
        weights = weights - site["rate"] * errors.T @ x[batch] / len(batch)
    return weights.astype(np.float32)


results = [np.zeros((case["classes"], case["features"] + 1))]
for number, present in enumerate(case["rounds"]):
    sites = [case["sites"][index] for index in present]
    trained = [train(results[-1], site, number) for site in sites]
    results.append(np.average(trained, axis=0, weights=[len(site["rows"]) for site in sites]).astype(np.float32))
json.dump([weights.ravel().tolist() for weights in results[1:]], sys.stdout)
