"""Trains one round that changes no weight, so that the version has the weights of the other servers."""

import sys

import torch
from networks import build

import murmuration

model = build(sys.argv[1])
optimizer = torch.optim.SGD(model.parameters(), lr=0.0)
run = murmuration.join(model, optimizer, evaluate=lambda: 1.0, predict=model)
for _ in run.epochs(1):
    sum(one.sum() for one in model.parameters()).backward()
    optimizer.step()
run.finish()
