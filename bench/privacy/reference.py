"""Trains with Opacus on the runs that are JSON on standard input. Prints the noise multiplier and the accuracy of each as JSON."""

import json
import sys
import warnings

import torch
from opacus import GradSampleModule
from opacus.accountants.utils import get_noise_multiplier
from opacus.optimizers import DPOptimizer

warnings.simplefilter("ignore")
torch.set_num_threads(1)


def examples(rows, scaling):
    table = torch.tensor(rows)
    return (table[:, :-1] - torch.tensor(scaling["offset"])) * torch.tensor(scaling["factor"]), table[:, -1].long()


def run(given, privacy):
    features, labels = examples(given["members"], given["scaling"])
    model = torch.nn.Sequential(torch.nn.Linear(features.shape[1], 32), torch.nn.ReLU(), torch.nn.Linear(32, 2))
    for parameter, first in zip(model.parameters(), given["weights"], strict=True):
        parameter.data = torch.tensor(first["data"], dtype=torch.float32).reshape(first["shape"]).t().contiguous()
    rate, steps = float(privacy["samplingRate"]), privacy["steps"]
    noise = get_noise_multiplier(
        target_epsilon=float(privacy["epsilon"]),
        target_delta=float(privacy["delta"]),
        sample_rate=rate,
        steps=steps,
        accountant="rdp",
        epsilon_tolerance=0.001,
    )
    private = GradSampleModule(model)
    optimizer = DPOptimizer(
        torch.optim.SGD(model.parameters(), lr=given["learningRate"], momentum=given["momentum"]),
        noise_multiplier=noise,
        max_grad_norm=float(privacy["clip"]),
        expected_batch_size=round(rate * len(labels)),
    )
    average = [parameter.detach().clone() for parameter in model.parameters()]
    for step in range(steps):
        # The running average that a validator serves.
        if step > 0 and step % 10 == 0:
            seen = step // 10 - 1
            for mean, parameter in zip(average, model.parameters(), strict=True):
                mean.lerp_(parameter.detach(), 1 - min(0.95, seen / (10 + seen)))
        chosen = torch.rand(len(labels)) < rate
        optimizer.zero_grad()
        torch.nn.functional.cross_entropy(private(features[chosen]), labels[chosen]).backward()
        optimizer.step()
    for mean, parameter in zip(average, model.parameters(), strict=True):
        parameter.data = mean
    features, labels = examples(given["others"], given["scaling"])
    with torch.no_grad():
        return {"noise": noise, "accuracy": (model(features).argmax(1) == labels).float().mean().item()}


given = json.load(sys.stdin)
print(json.dumps([[run(one, privacy) for one in given["runs"]] for privacy in given["budgets"]]))
