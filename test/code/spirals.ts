import { execFileSync } from 'node:child_process';
import { join } from 'node:path';

const MEASURE = `
import sys
import numpy as np
from safetensors.numpy import load_file
weights = load_file(sys.argv[1])
generator = np.random.default_rng(7)
labels, radius = generator.integers(3, size=1000), generator.uniform(0.2, 2, 1000)
angle = 2 * np.pi * labels / 3 + 1.5 * radius + generator.normal(0, 0.25, 1000)
points = np.stack([radius * np.cos(angle), radius * np.sin(angle)], axis=1)
hidden = np.maximum(points @ weights["hidden.weight"] + weights["hidden.bias"], 0)
print(((hidden @ weights["output.weight"] + weights["output.bias"]).argmax(axis=1) == labels).mean())
`;

/** The accuracy of a pulled model of samples/code/numpy on new points of its spirals. */
export const spiralsAccuracy = (python: string, folder: string): number =>
  Number(execFileSync(python, ['-c', MEASURE, join(folder, 'model.safetensors')], { encoding: 'utf8' }));
