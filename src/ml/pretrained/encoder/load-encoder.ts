import type { Lora } from '../../../api/index.ts';
import { GraphBuilder } from '../../graph/index.ts';
import { adapterFeeds, type LoadModelOptions, loadSession } from '../checkpoint/index.ts';
import { PretrainedError } from '../errors.ts';
import type { Encoder, EncoderModel } from './types.ts';

/** Activations of one batch. Larger batches are no faster on a CPU. */
const BATCH_BYTES = 32 * 2 ** 20;
const MAX_BATCH_SIZE = 256;
/** The share of a batch that may be padding. */
const MAX_PADDING = 0.2;

export interface LoadEncoderOptions extends LoadModelOptions {
  readonly lora?: Lora | undefined;
  /** Default: embeddings. */
  readonly output?: 'embeddings' | 'logits' | undefined;
}

/** Loads the weights of an encoder. @throws PretrainedError, VolumeFullError */
export async function loadEncoder(model: EncoderModel, options: LoadEncoderOptions): Promise<Encoder> {
  const { lora, output = 'embeddings' } = options;
  const g = new GraphBuilder();
  const result = model.forward(g, lora)[output];
  if (result === undefined) {
    throw new PretrainedError(
      'PretrainedUnsupported',
      'The model has no classifier. Set data to train one, or set task: embedding.',
    );
  }
  const width = output === 'logits' ? (model.classifier?.labels.length ?? 0) : model.dimensions;
  const beyondBatch = Math.max(0, model.activationBytes(model.maxTokens) - BATCH_BYTES);
  // With an adapter, the weights are shared with its training.
  const session = await loadSession(g.build({ result }), { ...options, isPacked: lora === undefined }, beyondBatch);
  const { isExact = false } = options.executor;
  // Padding changes the order in which softmax adds. Without it, no result depends on the others in its batch.
  const maxPadding = isExact ? 0 : MAX_PADDING;
  return {
    run(inputs, adapter = []) {
      const results = new Float32Array(inputs.length * width);
      const items = inputs.map((input, index) => ({
        input,
        index,
        tokens: model.modality === 'text' ? input.length : model.maxTokens,
      }));
      const batches = [...batchesOf(items, (tokens) => model.activationBytes(tokens) / BATCH_BYTES, maxPadding)];
      for (const batch of batches) {
        const feeds = { ...model.feeds(batch.map(({ input }) => input)), ...adapterFeeds(adapter) };
        const rows = session.run(feeds).result?.data ?? new Float32Array();
        // An overflow in one input has spoilt the others.
        if (isExact && batch.length > 1 && Number.isNaN(rows[0])) batches.push(...batch.map((item) => [item]));
        for (const [row, { index }] of batch.entries())
          results.set(rows.subarray(row * width, (row + 1) * width), index * width);
      }
      return results;
    },
    dispose: () => session.dispose(),
  };
}

/** Groups sequences of similar length, the longest first. One that exceeds the budget of a batch runs alone. */
export function batchesOf<T extends { readonly tokens: number }>(
  items: readonly T[],
  shareOfBudget: (tokens: number) => number,
  maxPadding = MAX_PADDING,
): readonly (readonly T[])[] {
  const batches: T[][] = [];
  let used = 0;
  for (const item of items.toSorted((a, b) => b.tokens - a.tokens)) {
    const batch = batches.at(-1) ?? [];
    const longest = batch[0]?.tokens ?? 0;
    const size = batch.length + 1;
    used += item.tokens;
    const fits = size <= MAX_BATCH_SIZE && size * shareOfBudget(longest) <= 1;
    if (batch.length > 0 && fits && used >= (1 - maxPadding) * size * longest) {
      batch.push(item);
    } else {
      batches.push([item]);
      used = item.tokens;
    }
  }
  return batches;
}
