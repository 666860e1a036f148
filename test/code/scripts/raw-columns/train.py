"""Trains on columns of very different units. Given a pulled folder, it prints the accuracy on new rows."""

import sys

import torch
from torch import nn
from torch.utils.data import DataLoader, TensorDataset

import murmuration

CENTRES = torch.randn(10, 3, 20, generator=torch.Generator().manual_seed(0))
UNITS = torch.tensor([50000.0] + [10.0] * 4 + [0.01] * 15)


def table(count: int, seed: int) -> tuple[torch.Tensor, torch.Tensor]:
    random = torch.Generator().manual_seed(seed)
    labels = torch.randint(10, (count,), generator=random)
    centres = CENTRES[labels, torch.randint(3, (count,), generator=random)]
    return (centres + torch.randn(count, 20, generator=random)) * UNITS, labels


def evaluate(count: int, seed: int) -> dict[str, torch.Tensor]:
    inputs, labels = table(count, seed)
    scores = model(inputs)
    return {
        "loss": nn.functional.cross_entropy(scores, labels),
        "accuracy": (scores.argmax(1) == labels).float().mean(),
    }


torch.manual_seed(0)
model = nn.Sequential(
    nn.BatchNorm1d(20), nn.Linear(20, 128), nn.ReLU(), nn.Linear(128, 128), nn.ReLU(), nn.Linear(128, 10)
)
if len(sys.argv) > 1:
    murmuration.load(model.eval(), sys.argv[1])
    # Rounded beside the first variance, which is 5e9, this one would stay far from that of its column.
    assert 0.5 < model[0].running_var[-1] / table(4000, seed=0)[0][:, -1].var() < 2
    print(evaluate(4000, seed=99)["accuracy"].item())
else:
    optimizer = torch.optim.Adam(model.parameters(), lr=0.001)
    run = murmuration.join(model, optimizer, evaluate=lambda: evaluate(500, seed=10))
    loader = DataLoader(run.shard(TensorDataset(*table(4000, seed=0))), batch_size=32, shuffle=True)
    for _ in range(12):
        for inputs, labels in loader:
            optimizer.zero_grad()
            nn.functional.cross_entropy(model(inputs), labels).backward()
            optimizer.step()
    run.finish()
