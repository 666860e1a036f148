"""One epoch for the head, then a new optimizer for all layers. Each site has five of the classes."""

import torch
from task import measure, network, rows, train_epoch
from torch.utils.data import DataLoader

import murmuration

site = murmuration.settings().index
loader = DataLoader(rows(2000, site, [range(5), range(5, 10)][site % 2]), batch_size=40, shuffle=True)
held_out = rows(500, 10)
model = network()
optimizer = torch.optim.Adam(model[2].parameters(), lr=0.01)
run = murmuration.join(model, optimizer, evaluate=lambda: measure(model, held_out))
train_epoch(model, optimizer, loader)
optimizer = torch.optim.Adam(model.parameters(), lr=0.01)
for _ in range(20):
    train_epoch(model, optimizer, loader)
run.finish()
