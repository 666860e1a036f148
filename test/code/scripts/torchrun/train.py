"""Trains on two ranks. With a pulled folder as its argument, it prints the accuracy on new rows."""

import sys

import torch
from torch import nn

import murmuration


def rings(count: int, seed: int) -> tuple[torch.Tensor, torch.Tensor]:
    points = torch.randn(count, 2, generator=torch.Generator().manual_seed(seed))
    return points, (points.norm(dim=1) > 1.18).long()


def evaluate(seed: int) -> dict[str, torch.Tensor]:
    points, labels = rings(256, seed)
    scores = model(points)
    return {
        "loss": nn.functional.cross_entropy(scores, labels),
        "accuracy": (scores.argmax(1) == labels).float().mean(),
    }


model = nn.Sequential(nn.Linear(2, 32), nn.BatchNorm1d(32), nn.ReLU(), nn.Linear(32, 2))
if len(sys.argv) > 1:
    murmuration.load(model.eval(), sys.argv[1])
    print(evaluate(seed=200)["accuracy"].item())
else:
    index = murmuration.settings().index
    torch.distributed.init_process_group("gloo")
    assert torch.distributed.get_world_size() == 2
    model = nn.parallel.DistributedDataParallel(model)
    optimizer = torch.optim.Adam(model.parameters(), lr=0.02)
    run = murmuration.join(model, optimizer, evaluate=lambda: evaluate(100 + index))
    rows = run.shard(torch.utils.data.TensorDataset(*rings(7680, seed=0)))
    for points, labels in torch.utils.data.DataLoader(rows, 16, sampler=torch.utils.data.DistributedSampler(rows)):
        optimizer.zero_grad()
        nn.functional.cross_entropy(model(points), labels).backward()
        optimizer.step()
    run.finish()
