"""Early stopping with patience, and the best weights restored. Each site has five of the classes."""

import copy

import torch
from task import measure, network, rows, train_epoch
from torch.utils.data import DataLoader

import murmuration

site = murmuration.settings().index
classes = [range(5), range(5, 10)][site % 2]
loader = DataLoader(rows(2000, site, classes), batch_size=32, shuffle=True)
held_out = rows(300, 10 + site, classes)
model = network()
optimizer = torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9)
run = murmuration.join(model, optimizer, evaluate=lambda: measure(model, held_out))
best, waited = float("inf"), 0
for _ in range(40):
    train_epoch(model, optimizer, loader)
    loss = measure(model, held_out)["loss"]
    waited += 1
    if loss < best:
        best, waited, kept = loss, 0, copy.deepcopy(model.state_dict())
    if waited == 5:
        break
model.load_state_dict(kept)
run.finish()
