"""Learns to halve what its frozen layer doubles."""

import torch

import murmuration

model = torch.nn.Sequential(torch.nn.Linear(1, 1, bias=False), torch.nn.Linear(1, 1, bias=False))
model[0].requires_grad_(False).weight.fill_(2)
torch.nn.init.zeros_(model[1].weight)


def loss() -> torch.Tensor:
    return (model(torch.ones(1))[0] - 1) ** 2


if __name__ == "__main__":
    optimizer = torch.optim.SGD(model.parameters(), lr=0.004)
    murmuration.join(model, optimizer, evaluate=lambda: {"loss": loss()}, rounds=2)
    while True:
        optimizer.zero_grad()
        loss().backward()
        optimizer.step()
