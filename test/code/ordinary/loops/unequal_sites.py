"""Two sites with 4000 and 1000 rows. Each has five of the classes."""

import sys

import torch
from task import measure, network, rows, train_epoch
from torch.utils.data import DataLoader

import murmuration

site = murmuration.settings().index
classes = [range(5), range(5, 10)][site % 2]
dataset = rows([4000, 1000][site % 2], site, classes)
held_out = rows(500, 10 + site, classes)
model = network()
optimizer = torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9)
run = murmuration.join(model, optimizer, evaluate=lambda: measure(model, held_out))
for _ in run.epochs(10) if "--epochs" in sys.argv else range(10):
    train_epoch(model, optimizer, DataLoader(dataset, batch_size=40, shuffle=True))
run.finish()
