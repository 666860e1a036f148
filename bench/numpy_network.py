"""The presets mlp and cnn in NumPy, for the programs that validators are compared with.

Weights are a list with the kernel and the bias of each layer. A kernel with four dimensions is a convolution of 3 x 3 pixels, followed by
pooling. All layers but the last have relu.
"""

import math

import numpy as np


def windows(images):
    """The 3 x 3 pixels around each pixel, with zeros outside of the image."""
    count, height, width, channels = images.shape
    framed = np.pad(images, ((0, 0), (1, 1), (1, 1), (0, 0)))
    parts = [framed[:, y : y + height, x : x + width] for y in range(3) for x in range(3)]
    return np.concatenate(parts, axis=3).reshape(count * height * width, 9 * channels)


def spread(columns, shape):
    """The gradient of `windows`."""
    count, height, width, channels = shape
    framed = np.zeros((count, height + 2, width + 2, channels), np.float32)
    parts = columns.reshape(count, height, width, 9, channels)
    for at in range(9):
        y, x = divmod(at, 3)
        framed[:, y : y + height, x : x + width] += parts[:, :, :, at]
    return framed[:, 1:-1, 1:-1]


def forward(weights, data):
    """The logits of rows, and what each layer needs for its gradient."""
    count, kept = len(data), []
    if weights[0].ndim == 4:
        side = math.isqrt(data.shape[1])
        data = data.reshape(count, side, side, 1)
    for kernel, bias in zip(weights[::2], weights[1::2]):
        shape = data.shape
        columns = windows(data) if kernel.ndim == 4 else data.reshape(count, -1)
        data = given = columns @ kernel.reshape(-1, len(bias)) + bias
        if bias is not weights[-1]:
            np.maximum(given, 0, out=given)
        if kernel.ndim == 4:
            given = given.reshape(count, shape[1] // 2, 2, shape[2] // 2, 2, -1)
            data = given.max(axis=(2, 4))
        kept.append((kernel, shape, columns, given, data))
    return data, kept


def gradients(weights, data, labels):
    """The gradient of the mean cross-entropy for each of the weights."""
    logits, kept = forward(weights, data)
    back = np.exp(logits - logits.max(axis=1, keepdims=True))
    back /= back.sum(axis=1, keepdims=True)
    back[np.arange(len(labels)), labels] -= 1
    back /= len(labels)
    found = []
    for kernel, shape, columns, given, pooled in reversed(kept):
        if kernel.ndim == 4:
            greatest = (given == pooled[:, :, None, :, None]) & (given > 0)
            # Equal pixels are common in the background of an image. They share the gradient.
            back = back / np.maximum(greatest.sum(axis=(2, 4), dtype=np.float32), 1)
            back = (greatest * back[:, :, None, :, None]).reshape(len(columns), -1)
        elif given is not logits:
            back = back * (given > 0)
        found[:0] = [(columns.T @ back).reshape(kernel.shape), back.sum(axis=0)]
        if kernel is not weights[0]:
            back = back @ kernel.reshape(-1, kernel.shape[-1]).T
            back = spread(back, shape) if kernel.ndim == 4 else back.reshape(shape)
    return found
