"""A classifier whose owners judge each other. The site with `reversed=yes` has most rows, and false labels."""

import torch

import murmuration

is_reversed = murmuration.settings().node_config.get("reversed") == "yes"
inputs = torch.randn(3000 if is_reversed else 400, 4)
labels = ((inputs[:, 0] + inputs[:, 1] > 0) ^ is_reversed).long()
held, trained = slice(100), slice(100, None)
model = torch.nn.Linear(4, 2)
optimizer = torch.optim.SGD(model.parameters(), lr=0.5)
run = murmuration.join(
    model,
    optimizer,
    evaluate=lambda: torch.nn.functional.cross_entropy(model(inputs[held]), labels[held]),
    rows=len(labels[trained]),
    predict=model,
    validation=(inputs[held], labels[held]),
)
for _ in run.epochs(12):
    for _ in range(5):
        optimizer.zero_grad()
        torch.nn.functional.cross_entropy(model(inputs[trained]), labels[trained]).backward()
        optimizer.step()
