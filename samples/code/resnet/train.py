"""A small ResNet with BatchNorm that tells the direction of noisy stripes. It needs PyTorch.

Run it on a fleet with `murmur train samples/code/resnet/train.py`. Four lines, which are marked, are all that
distinguishes it from a loop that trains alone.
"""

import math

import torch
from torch import nn
from torch.nn import functional
from torch.utils.data import DataLoader, TensorDataset

import murmuration  # 1

CLASSES = 6
SIDE = 16
EPOCHS = 8


class Block(nn.Module):
    """Two convolutions with a shortcut around them. It halves the side of the image."""

    def __init__(self, inputs: int, outputs: int) -> None:
        super().__init__()
        self.body = nn.Sequential(
            nn.Conv2d(inputs, outputs, 3, stride=2, padding=1, bias=False),
            nn.BatchNorm2d(outputs),
            nn.ReLU(),
            nn.Conv2d(outputs, outputs, 3, padding=1, bias=False),
            nn.BatchNorm2d(outputs),
        )
        self.shortcut = nn.Sequential(nn.Conv2d(inputs, outputs, 1, stride=2, bias=False), nn.BatchNorm2d(outputs))

    def forward(self, images: torch.Tensor) -> torch.Tensor:
        return functional.relu(self.body(images) + self.shortcut(images))


def resnet() -> nn.Module:
    return nn.Sequential(
        nn.Conv2d(1, 8, 3, padding=1, bias=False),
        nn.BatchNorm2d(8),
        nn.ReLU(),
        Block(8, 16),
        Block(16, 32),
        nn.AdaptiveAvgPool2d(1),
        nn.Flatten(),
        nn.Linear(32, CLASSES),
    )


def stripes(count: int, seed: int) -> TensorDataset:
    generator = torch.Generator().manual_seed(seed)
    labels = torch.randint(CLASSES, (count,), generator=generator)
    angle = (labels * math.pi / CLASSES).view(-1, 1, 1, 1)
    phase = 2 * math.pi * torch.rand(count, 1, 1, 1, generator=generator)
    axis = torch.arange(SIDE)
    waves = torch.sin(axis * angle.cos() + axis.view(-1, 1) * angle.sin() + phase)
    return TensorDataset(waves + 2 * torch.randn(waves.shape, generator=generator), labels)


def validate(model: nn.Module, held_out: TensorDataset) -> dict[str, float]:
    images, labels = held_out.tensors
    scores = model(images)
    return {
        "loss": functional.cross_entropy(scores, labels).item(),
        "accuracy": (scores.argmax(dim=1) == labels).float().mean().item(),
    }


def main() -> None:
    model = resnet()
    optimizer = torch.optim.SGD(model.parameters(), lr=0.05, momentum=0.9)
    dataset, held_out = stripes(4096, seed=1), stripes(256, seed=2)
    run = murmuration.join(model, optimizer, evaluate=lambda: validate(model, held_out))  # 2
    dataset = run.shard(dataset)  # 3
    for epoch in range(1, EPOCHS + 1):
        for images, labels in DataLoader(dataset, batch_size=32, shuffle=True):
            optimizer.zero_grad()
            loss = functional.cross_entropy(model(images), labels)
            loss.backward()
            optimizer.step()
        print(f"epoch {epoch}: the loss of the last batch is {loss.item():.3f}")
    run.finish()  # 4


if __name__ == "__main__":
    main()
