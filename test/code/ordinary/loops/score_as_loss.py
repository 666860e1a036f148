"""The evaluation reports only a score, of which more is better."""

import torch
from task import measure, network, rows, train_epoch
from torch.utils.data import DataLoader

import murmuration

model = network()
held_out = rows(500, 10)
optimizer = torch.optim.SGD(model.parameters(), lr=0.02)
run = murmuration.join(model, optimizer, evaluate=lambda: {"accuracy": measure(model, held_out)["accuracy"]})
loader = DataLoader(run.shard(rows(4000, 0)), batch_size=40, shuffle=True)
for _ in range(20):
    train_epoch(model, optimizer, loader)
run.finish()
