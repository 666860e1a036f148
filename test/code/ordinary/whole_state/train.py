"""A model whose state is more than its trainable parameters. With a pulled folder and a site, this prints the loss.

With the setting `forgets=yes`, the scale is a plain attribute, which the state_dict lacks. With `moves=0`, only that
site moves its codes.
"""

import sys

import torch

import murmuration

SITE = murmuration.settings().index
CONFIG = murmuration.settings().config


class Quantizer(torch.nn.Module):
    def __init__(self) -> None:
        super().__init__()
        self.codes = torch.nn.Parameter(torch.tensor([-4.5, -1.0, 1.0, 4.5]), requires_grad=False)
        self.decoder = torch.nn.Linear(1, 1)
        self.register_buffer("is_set", torch.tensor(False))
        self.register_buffer("offset", torch.tensor(10.0 * SITE))
        if CONFIG.get("forgets") == "yes":
            self.scale = torch.tensor(0.1)
        else:
            self.register_buffer("scale", torch.tensor(0.1))

    def forward(self, x: torch.Tensor) -> torch.Tensor:
        if self.training and not self.is_set:
            self.scale.fill_(1)
            self.is_set.fill_(True)
        x = x - self.offset
        nearest = (x - self.codes).abs().argmin(1)
        if self.training and int(CONFIG.get("moves", SITE)) == SITE:
            for code in nearest.unique():
                self.codes.data[code].lerp_(x[nearest == code].mean(), 0.1)
        return self.scale * self.decoder(self.codes[nearest, None]) + self.offset


def rows(site: int, seed: int) -> torch.Tensor:
    noise = 0.2 * torch.randn(320, 1, generator=torch.Generator().manual_seed(seed))
    return torch.tensor([-6.0, -2.0, 2.0, 6.0]).repeat(80)[:, None] + noise + 10 * site


def loss(x: torch.Tensor) -> torch.Tensor:
    return (model(x) - x).square().mean(0)


model = Quantizer()
if len(sys.argv) > 1:
    murmuration.load(model.eval(), sys.argv[1], site=f"trainers-{sys.argv[2]}")
    print(loss(rows(int(sys.argv[2]), 9)).item())
    sys.exit()

optimizer = torch.optim.SGD(model.decoder.parameters(), lr=0.02)
shared = CONFIG.get("shared", "").split()
run = murmuration.join(model, optimizer, evaluate=lambda: {"loss": loss(rows(SITE, 9))}, rows=320, shared=shared)
for _ in run.epochs(10):
    for batch in rows(SITE, SITE).split(16):
        optimizer.zero_grad()
        loss(batch).backward()
        optimizer.step()
run.finish()
