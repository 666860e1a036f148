"""The four lines around Lightning's Trainer, which makes an optimizer of its own. Each site has five of the classes."""

import lightning
import torch
from task import measure, network, rows
from torch.utils.data import DataLoader

import murmuration


class Classifier(lightning.LightningModule):
    def __init__(self) -> None:
        super().__init__()
        self.net = network()

    def training_step(self, batch: list[torch.Tensor], number: int) -> torch.Tensor:
        return torch.nn.functional.cross_entropy(self.net(batch[0]), batch[1])

    def configure_optimizers(self) -> torch.optim.Optimizer:
        return torch.optim.Adam(self.parameters(), 0.003)


model, held_out, site = Classifier(), rows(500, 10), murmuration.settings().index
run = murmuration.join(model.net, model.configure_optimizers(), evaluate=lambda: measure(model.net, held_out))
trainer = lightning.Trainer(max_epochs=10, logger=False, enable_checkpointing=False, enable_progress_bar=False)
trainer.fit(model, DataLoader(rows(2000, site, [range(5), range(5, 10)][site % 2]), 40, shuffle=True))
run.finish()
