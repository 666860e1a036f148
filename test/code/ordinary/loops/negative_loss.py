"""A regression that predicts its own uncertainty. Its loss falls below zero once it has learned."""

import torch
from torch import nn

import murmuration

torch.manual_seed(0)
model = nn.Linear(4, 2)


def loss_of(inputs: torch.Tensor) -> torch.Tensor:
    mean, log_variance = model(inputs).unbind(1)
    return nn.functional.gaussian_nll_loss(mean, inputs.sum(1) + 0.1 * torch.randn(len(inputs)), log_variance.exp())


held_out = torch.randn(500, 4)
optimizer = torch.optim.Adam(model.parameters(), lr=0.005)
run = murmuration.join(model, optimizer, evaluate=lambda: {"loss": loss_of(held_out)})
torch.manual_seed(run.settings.index + 1)
for _ in range(1500):
    optimizer.zero_grad()
    loss_of(torch.randn(64, 4)).backward()
    optimizer.step()
run.finish()
