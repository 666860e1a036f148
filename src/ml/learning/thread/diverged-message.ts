import type { ModelInit } from '../types.ts';

/** Says that training has diverged, and which fields of the spec to change. */
export function divergedMessage({ name, spec }: ModelInit, age: number): string {
  // Pegasos has no learning rate: its step size follows from lambda.
  const smallerSteps =
    spec.architecture.preset === 'pegasos'
      ? 'Raise architecture.lambda'
      : `Set learning.optimizer.learningRate below ${spec.learning.optimizer.learningRate}`;
  const smallerFeatures =
    spec.data.scale === undefined ? '' : `, or raise data.scale above ${spec.data.scale} until the features are near 1`;
  return (
    `Training of model ${name} diverged after ${age} updates: the loss or the weights are NaN or infinite. ` +
    `${smallerSteps}${smallerFeatures}.`
  );
}
