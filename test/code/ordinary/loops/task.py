"""Ten classes of points, and a small network. `python task.py FOLDER` prints the accuracy of pulled weights."""

import sys
from collections.abc import Iterable

import torch
from torch import nn
from torch.nn.functional import cross_entropy
from torch.utils.data import TensorDataset

CENTRES = torch.randn(10, 3, 20, generator=torch.Generator().manual_seed(0))


def rows(count: int, seed: int, classes: range = range(10)) -> TensorDataset:
    random = torch.Generator().manual_seed(seed)
    labels = torch.tensor(list(classes))[torch.randint(len(classes), (count,), generator=random)]
    centres = CENTRES[labels, torch.randint(3, (count,), generator=random)]
    return TensorDataset(centres + torch.randn(count, 20, generator=random), labels)


def network() -> nn.Module:
    torch.manual_seed(0)
    return nn.Sequential(nn.Linear(20, 64), nn.ReLU(), nn.Linear(64, 10))


@torch.no_grad()
def measure(model: nn.Module, dataset: TensorDataset) -> dict[str, float]:
    inputs, labels = dataset.tensors
    outputs = model(inputs)
    return {
        "loss": cross_entropy(outputs, labels).item(),
        "accuracy": (outputs.argmax(1) == labels).float().mean().item(),
    }


def train_epoch(model: nn.Module, optimizer: torch.optim.Optimizer, loader: Iterable) -> None:
    for inputs, labels in loader:
        optimizer.zero_grad()
        cross_entropy(model(inputs), labels).backward()
        optimizer.step()


if __name__ == "__main__":
    import murmuration

    model = network()
    murmuration.load(model, sys.argv[1])
    print(measure(model, rows(4000, 99))["accuracy"])
