import type * as Core from '@tensorflow/tfjs-core';

const LEARNING_RATE = 0.1;
/** GPUs multiply matrices with a mantissa of 10 bits (TensorFloat-32). */
const TOLERANCE = 0.01;

/**
 * Trains a tiny classifier for one step on the current backend, and checks the result. A backend that loads cannot always train:
 * TensorFlow compiles its GPU kernels for Exp, Log and Sqrt when they are first used, which needs parts of the CUDA toolkit.
 * The loss uses Exp and Log, and Adam uses Sqrt. Gradients must be registered, which importing tfjs-layers does.
 * @throws the error of the backend, or an Error if the result is wrong
 */
export function runTrialStep(core: typeof Core): void {
  const weights = core.tidy(() => core.variable(core.zeros([1, 2])));
  const adam = core.train.adam(LEARNING_RATE);
  try {
    const found = core.tidy(() => {
      const logProbabilities = () => core.logSoftmax(core.matMul([[1]], weights));
      const crossEntropy = () => core.sum<Core.Scalar>(core.mul(logProbabilities(), [[-1, 0]]));
      const loss = adam.minimize(crossEntropy, true, [weights]);
      return [...(loss?.dataSync() ?? []), ...weights.dataSync()];
    });
    // Both classes are equally likely at first, and the first step of Adam moves each weight by the learning rate.
    const expected = [Math.LN2, LEARNING_RATE, -LEARNING_RATE];
    if (expected.every((value, i) => Math.abs(value - (found[i] ?? Number.NaN)) < TOLERANCE)) return;
    throw new Error(`loss and weights are ${found.join(', ')} instead of ${expected.join(', ')}`);
  } finally {
    adam.dispose();
    weights.dispose();
  }
}
