"""The usual recipe with a moving average of the weights, which is what is validated."""

import torch
from task import measure, network, rows, train_epoch
from torch.utils.data import DataLoader

import murmuration

model = network()
average = torch.optim.swa_utils.AveragedModel(model, multi_avg_fn=torch.optim.swa_utils.get_ema_multi_avg_fn(0.99))
held_out = rows(4000, 99)
optimizer = torch.optim.AdamW(model.parameters(), lr=0.05, weight_decay=0.1)
run = murmuration.join(model, optimizer, evaluate=lambda: measure(average, held_out))
loader = DataLoader(run.shard(rows(4000, 0)), batch_size=16, shuffle=True)
for _ in range(6):
    for batch in loader:
        train_epoch(model, optimizer, [batch])
        average.update_parameters(model)
run.finish()
