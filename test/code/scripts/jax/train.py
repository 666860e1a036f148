"""Trains with plain functions of JAX. With a pulled folder as its argument, it prints the accuracy on new rows."""

import sys

import jax
import jax.numpy as jnp

import murmuration


def rings(count: int, seed: int) -> tuple[jax.Array, jax.Array]:
    points = jax.random.normal(jax.random.key(seed), (count, 2))
    return points, jnp.where(jnp.linalg.norm(points, axis=1) > 1.18, 1.0, -1.0)


@jax.jit
def measure(weights: murmuration.Weights, points: jax.Array, signs: jax.Array) -> dict[str, jax.Array]:
    margins = signs * (jax.nn.relu(points @ weights["hidden"]) @ weights["output"] + weights["bias"])
    return {"loss": jax.nn.softplus(-margins).mean(), "accuracy": (margins > 0).mean()}


@jax.jit
def step(weights: murmuration.Weights, points: jax.Array, signs: jax.Array) -> murmuration.Weights:
    gradients = jax.grad(lambda one: measure(one, points, signs)["loss"])(weights)
    return jax.tree.map(lambda weight, gradient: weight - 0.3 * gradient, weights, gradients)


def train(weights: murmuration.Weights, round: int) -> murmuration.Weights:
    rows = rings(256, settings.index)
    for _ in range(50):
        weights = step(weights, *rows)
    return weights


settings = murmuration.settings()
if len(sys.argv) > 1:
    print(measure(murmuration.load_weights(sys.argv[1]), *rings(256, 200))["accuracy"])
else:
    # The bias is a tensor without dimensions.
    first = {
        "hidden": jax.random.normal(jax.random.key(settings.seed), (2, 16)),
        "output": jnp.zeros(16),
        "bias": jnp.zeros(()),
    }
    murmuration.serve(first, train, lambda weights: measure(weights, *rings(256, 100 + settings.index)), rounds=5)
