import type { NamedTensor } from '../../../lib/codec/index.ts';
import {
  MAX_STAGE_MESSAGE_BYTES,
  type MicroBatch,
  type TrainingPass,
  type TrainingResult,
} from '../../pipeline/index.ts';
import { PretrainedError } from '../errors.ts';
import type { AdapterNetwork, TokenSequence } from './networks.ts';
import { type AdapterSession, microBatches } from './session.ts';

/** Sequences share a micro-batch only up to this many tokens. Small ones keep all stages busy. */
const MICRO_BATCH_TOKENS = 128;
/** The room that a message leaves for the adapter of a stage. */
const ADAPTER_BYTES = 4 * 2 ** 20;

/**
 * The session of a decoder whose layers are in a pipeline. It loads nothing.
 * @param longest the number of tokens in the longest example
 * @throws PretrainedError
 */
export function pipelineSession(
  network: AdapterNetwork<TokenSequence>,
  hiddenSize: number,
  through: (pass: TrainingPass) => TrainingResult,
  longest = 0,
): AdapterSession<TokenSequence> {
  // A call also has two labels for each token.
  const most = Math.floor(
    (MAX_STAGE_MESSAGE_BYTES - ADAPTER_BYTES) / Float32Array.BYTES_PER_ELEMENT / (hiddenSize + 2),
  );
  if (longest > most) {
    throw new PretrainedError(
      'PretrainedUnsupported',
      `The activations of a row with ${longest} tokens exceed a message between stages. Set architecture.pretrained.lora.maxLength to ${most} or less, or remove pipeline.`,
    );
  }
  const run = (examples: readonly TokenSequence[], adapter: readonly NamedTensor[], isTraining: boolean) => {
    const groups = microBatches(examples, network.tokensOf, (count, tokens) => count * tokens <= MICRO_BATCH_TOKENS);
    const batches = groups.map((group): MicroBatch => {
      const feeds = network.feeds(group);
      const integers = (name: string): Int32Array => Int32Array.from(feeds[name]?.data ?? []);
      return {
        sequences: group.length,
        tokens: integers('tokens'),
        picked: integers('picked'),
        targets: integers('targets'),
      };
    });
    return { groups, ...through({ batches, adapter, hiddenSize, isTraining }) };
  };
  return {
    gradients(examples, parameters) {
      const { losses, gradient } = run(examples, parameters, true);
      const all = losses.flatMap((ofBatch) => [...ofBatch]);
      return { loss: all.reduce((sum, loss) => sum + loss, 0), weight: all.length, flat: gradient, embeddingNorm: 0 };
    },
    outputs(examples, parameters) {
      const { groups, losses } = run(examples, parameters, false);
      const outputs = new Map(
        groups.flatMap((group, at) =>
          network.outputsOf(group, losses[at] ?? new Float32Array()).map((row, index) => [group[index], row] as const),
        ),
      );
      return examples.flatMap((example) => outputs.get(example) ?? []);
    },
    dispose() {},
  };
}
