import { type Lora, loraSettingsOf, TrainingSpec } from '../../src/api/index.ts';
import { seeded } from '../../src/lib/base/index.ts';
import type { NamedTensor } from '../../src/lib/codec/index.ts';
import { elementsOf } from '../../src/ml/graph/index.ts';
import { AdamW } from '../../src/ml/learning/thread/lora/adamw.ts';
import {
  type DecoderModel,
  decoderNetwork,
  type LoadModelOptions,
  loadAdapterSession,
  type TokenSequence,
} from '../../src/ml/pretrained/index.ts';
import { viewsOf } from '../models/executor.ts';
import { specOf } from '../models/language-task.ts';

export const SETTINGS = loraSettingsOf(TrainingSpec.parse(specOf()));

export interface Trainer extends Disposable {
  readonly adapter: readonly NamedTensor[];
  step(row: readonly number[]): void;
  /** @param rows of one length */
  perplexity(rows: readonly (readonly number[])[]): number;
}

const sequenceOf = (row: readonly number[]): TokenSequence => ({
  tokens: Int32Array.from(row),
  predicted: Int32Array.from(row.keys()).slice(1),
});

/** A new adapter with the session and the optimizer of a validator. */
export async function loadTrainer(
  model: DecoderModel,
  lora: Lora,
  tokens: number,
  options: LoadModelOptions,
): Promise<Trainer> {
  const network = decoderNetwork(model, lora);
  const session = await loadAdapterSession(network, tokens, options);
  const length = network.parameters.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const [weights, random, optimizer] = [new Float32Array(length), seeded(1), new AdamW(length, SETTINGS)];
  const adapter = viewsOf(weights, network.parameters);
  for (const { shape, data } of adapter.filter(({ name }) => name.endsWith('.lora_A.weight')))
    data.set(data.map(() => (2 * random() - 1) / Math.sqrt(shape[1] ?? 1)));
  return {
    adapter,
    step(row) {
      const { flat, weight } = session.gradients([sequenceOf(row)], adapter);
      const all = { offset: 0, length, rate: SETTINGS.learningRate(1), isDecayed: true };
      if (!optimizer.step(weights, flat, weight, [all])) throw new RangeError('the gradient is not finite');
    },
    perplexity: (rows) =>
      Math.exp(
        session.outputs(rows.map(sequenceOf), adapter).reduce((sum, [loss = Number.NaN]) => sum + loss, 0) /
          rows.length,
      ),
    [Symbol.dispose]: () => session.dispose(),
  };
}
