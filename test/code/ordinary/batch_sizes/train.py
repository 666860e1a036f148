"""Two sites with equally many rows, and other batch sizes. Each sells only three of the six products."""

import torch
from torch import nn

import murmuration

site = murmuration.settings().index % 2
products = torch.randint(3, (1200,)) + 3 * site
model = nn.Embedding(6, 1)
nn.init.zeros_(model.weight)


def loss_of(batch: torch.Tensor) -> torch.Tensor:
    return (model(batch) - 1).square().mean()


optimizer = torch.optim.SGD(model.parameters(), lr=0.5)
run = murmuration.join(model, optimizer, evaluate=lambda: loss_of(products))
for _ in run.epochs(30):
    for batch in products.split([16, 128][site]):
        optimizer.zero_grad()
        loss_of(batch).backward()
        optimizer.step()
run.finish()
