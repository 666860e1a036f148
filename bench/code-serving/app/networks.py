"""The two networks. Their weights are random, and the same in every process."""

import torch
from torch import nn


class Pixels(nn.Module):
    """Clients send a byte for each value."""

    def forward(self, images: torch.Tensor) -> torch.Tensor:
        return images / 255


def small_cnn() -> nn.Module:
    """LeNet-5, which takes images of 1 x 28 x 28."""
    return nn.Sequential(
        *(nn.Conv2d(1, 6, 5, padding=2), nn.ReLU(), nn.MaxPool2d(2)),
        *(nn.Conv2d(6, 16, 5), nn.ReLU(), nn.MaxPool2d(2)),
        *(nn.Flatten(), nn.Linear(400, 120), nn.ReLU(), nn.Linear(120, 84), nn.ReLU(), nn.Linear(84, 10)),
    )


def convolution(inputs: int, outputs: int, size: int, stride: int) -> nn.Module:
    return nn.Sequential(nn.Conv2d(inputs, outputs, size, stride, size // 2, bias=False), nn.BatchNorm2d(outputs))


class Block(nn.Module):
    def __init__(self, inputs: int, outputs: int) -> None:
        super().__init__()
        stride = outputs // inputs
        self.first, self.second = convolution(inputs, outputs, 3, stride), convolution(outputs, outputs, 3, 1)
        self.shortcut = nn.Identity() if stride == 1 else convolution(inputs, outputs, 1, stride)

    def forward(self, images: torch.Tensor) -> torch.Tensor:
        return self.second(self.first(images).relu_()).add_(self.shortcut(images)).relu_()


def resnet18() -> nn.Module:
    """Takes images of 3 x 224 x 224."""
    widths = [64, 64, 64, 128, 128, 256, 256, 512, 512]
    return nn.Sequential(
        *(convolution(3, 64, 7, 2), nn.ReLU(inplace=True), nn.MaxPool2d(3, 2, 1)),
        *map(Block, widths, widths[1:]),
        *(nn.AdaptiveAvgPool2d(1), nn.Flatten(), nn.Linear(512, 1000)),
    )


def build(name: str) -> nn.Module:
    torch.manual_seed(0)
    return nn.Sequential(Pixels(), *{"cnn": small_cnn, "resnet": resnet18}[name]()).eval()
