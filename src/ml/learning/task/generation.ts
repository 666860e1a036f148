import type * as Core from '@tensorflow/tfjs-core';
import type { Meter, Task } from './task.ts';

/** Usual vocabularies have about this size. */
const VOCABULARY = 50_000;

/**
 * Predicts the next token. The logits of a language model are too many to leave its graph, so the output for a row is the mean loss of
 * its tokens. The label is the number of these tokens, and is the row's weight: all means are per token.
 */
export function generation(): Task {
  return {
    output: { units: 1, activation: 'linear', description: 'the loss of a text', purpose: 'predict tokens' },
    lossName: 'tokenCrossEntropy',
    baselineLoss: Math.log(VOCABULARY),
    // The loss of a language model is far above 0 however good it is, so a multiple of it would accept nearly anything.
    lossFactor: 1,
    // The perplexity may be 28 % higher.
    lossMargin: 0.25,
    weight: (tokens) => tokens,
    targets: (labels) => Float32Array.from(labels),
    batchLoss: (core, losses, tokens) => core.div(core.sum(core.mul(losses, tokens)), core.sum(tokens)) as Core.Scalar,
    loss: (outputs) => outputs[0] as number,
    accuracy: () => Number.NaN,
    predict: (outputs) => [...outputs],
    createMeter: perplexityMeter,
  };
}

function perplexityMeter(): Meter {
  let [loss, all] = [0, 0];
  return {
    add(outputs, tokens) {
      loss += (outputs[0] as number) * tokens;
      all += tokens;
    },
    result: () => ({ perplexity: Math.exp(loss / all) }),
  };
}
