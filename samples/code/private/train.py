"""A small network that learns from private rows with differential privacy. It needs PyTorch and Opacus.

Run it on a fleet with `murmur train samples/code/private/train.py --privacy epsilon=3 --best max:accuracy`.
"""

import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import TensorDataset

import murmuration

EPOCHS = 20


def rings(count: int, seed: int) -> TensorDataset:
    """Points on three noisy rings. They stand in for the rows of a site."""
    generator = torch.Generator().manual_seed(seed)
    labels = torch.randint(3, (count,), generator=generator)
    directions = functional.normalize(torch.randn(count, 2, generator=generator))
    radii = 1 + labels + 0.25 * torch.randn(count, generator=generator)
    return TensorDataset(directions * radii.unsqueeze(1), labels)


def validate(model: nn.Module, rows: TensorDataset) -> dict[str, float]:
    points, labels = rows.tensors
    scores = model(points)
    return {
        "loss": functional.cross_entropy(scores, labels).item(),
        "accuracy": (scores.argmax(dim=1) == labels).float().mean().item(),
    }


def main() -> None:
    dataset, public = rings(4000, seed=1 + murmuration.settings().index), rings(500, seed=0)
    model = nn.Sequential(nn.Linear(2, 32), nn.ReLU(), nn.Linear(32, 3))
    optimizer = torch.optim.SGD(model.parameters(), lr=0.2, momentum=0.9)
    loader = murmuration.private(model, optimizer, dataset, public_evaluation=True)
    run = murmuration.join(model, optimizer, evaluate=lambda: validate(model, public))
    for _ in run.epochs(EPOCHS):
        for points, labels in loader:
            optimizer.zero_grad()
            functional.cross_entropy(model(points), labels).backward()
            optimizer.step()
    run.finish()


if __name__ == "__main__":
    main()
