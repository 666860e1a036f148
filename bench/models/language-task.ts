import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { loraSettingsOf, TrainingSpec } from '../../src/api/index.ts';
import { seeded, shuffle } from '../../src/base/index.ts';
import { elementsOf } from '../../src/graph/index.ts';
import type { NamedTensor } from '../../src/learning/types.ts';
import { AdamW } from '../../src/learning/worker/lora/adamw.ts';
import { PIECE_TOKENS, tokenize } from '../../src/learning/worker/lora/sequences.ts';
import { decoderNetwork, loadAdapterSession, openCheckpoint, openDecoder } from '../../src/pretrained/index.ts';
import type { Context } from './context.ts';
import { loadOptions, viewsOf } from './executor.ts';
import { MOUNTED } from './stage.ts';

export const LORA = { rank: 8 } as const;
/** About 100 tokens. */
const ROW_CHARACTERS = 440;
const HELD_OUT_ROWS = 24;
const TINY = { rows: 100, heldOut: 2 } as const;
export const TOPICS = 'from pydoc_data.topics import topics; print("\\n\\n".join(topics.values()))';

/** Adapting a language model to the documentation that Python ships. */
export interface LanguageTask extends Disposable {
  /** Folders of the model and of train.jsonl. */
  readonly claims: { readonly base: string; readonly data: string };
  /** The token sequences that validators make of train.jsonl. */
  readonly sequences: readonly (readonly number[])[];
  /** Makes an adapter of numbers that are in the order of the tensors' names. Default: zeros, which leave the base as it is. */
  adapterOf(flat?: Float32Array): readonly NamedTensor[];
  /** Trains a new adapter on the first sequences, in this thread. */
  train(rows: number, rate: number, batchSize: number): readonly NamedTensor[];
  /** On text that is not in train.jsonl. It blocks the thread for seconds. */
  lossOf(adapter: readonly NamedTensor[]): number;
}

export const specOf = (learning: object = {}) => ({
  task: 'generation',
  architecture: { pretrained: { ...MOUNTED, lora: LORA } },
  data: { source: { claim: { claimName: 'data', path: 'train.jsonl' } } },
  learning,
});

/** Cuts text into rows between words. Repeated paragraphs are left out, so that held-out rows are new. */
export function rowsOf(text: string): string[] {
  const paragraphs = text.split(/\n\s*\n/).map((one) =>
    one
      .replace(/[-=*+~|]{4,}/g, '')
      .replace(/\s+/g, ' ')
      .trim(),
  );
  const words = [...new Set(paragraphs)].join(' ');
  return words.match(new RegExp(`\\S.{0,${ROW_CHARACTERS - 1}}(?= |$)`, 'g')) ?? [];
}

export async function languageTask(context: Context): Promise<LanguageTask> {
  const { isTiny } = context.options;
  const text = execFileSync(context.python, ['-X', 'utf8', '-c', TOPICS], { encoding: 'utf8', maxBuffer: 2 ** 24 });
  const all = rowsOf(text);
  const rows = [...shuffle(Int32Array.from(all.keys()), seeded(1))].flatMap((row) => all[row] ?? []);
  const training = rows.slice(HELD_OUT_ROWS, isTiny ? TINY.rows : undefined);
  const claims = { base: context.model('distilgpt2'), data: context.folder() };
  writeFileSync(join(claims.data, 'train.jsonl'), training.map((text) => `${JSON.stringify({ text })}\n`).join(''));

  const model = await openDecoder(await openCheckpoint(claims.base));
  const sequencesOf = (texts: readonly string[]) =>
    texts.flatMap((completion, row) => tokenize(model, { row, prompt: '', completion }).sequences);
  const heldOut = sequencesOf(rows.slice(0, isTiny ? TINY.heldOut : HELD_OUT_ROWS));
  const tokens = heldOut.reduce((sum, { predicted }) => sum + predicted.length, 0);
  const examples = sequencesOf(training);
  const sequences = examples.map((one) => [...one.tokens]);
  context.log(`${sequences.length} sequences with ${sequences.flat().length} tokens, and ${tokens} held-out tokens`);
  const network = decoderNetwork(model, LORA);
  const options = await loadOptions('onnxruntime', context.folder(), availableParallelism());
  const session = await loadAdapterSession(network, PIECE_TOKENS, options);
  const length = network.parameters.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const byName = network.parameters.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return {
    claims,
    sequences,
    adapterOf: (flat = new Float32Array(length)) => viewsOf(flat, byName),
    train(count, rate, batchSize) {
      const [weights, random] = [new Float32Array(length), seeded(1)];
      const adapter = viewsOf(weights, network.parameters);
      for (const { shape, data } of adapter.filter(({ name }) => name.endsWith('.lora_A.weight')))
        data.set(data.map(() => (2 * random() - 1) / Math.sqrt(shape[1] ?? 1)));
      const optimizer = new AdamW(length, loraSettingsOf(TrainingSpec.parse(specOf())));
      for (let from = 0; from < count; from += batchSize) {
        const { flat, weight } = session.gradients(examples.slice(from, from + batchSize), adapter);
        optimizer.step(weights, flat, weight, [{ offset: 0, length, rate, isDecayed: true }]);
      }
      return adapter;
    },
    lossOf(adapter) {
      const losses = session.outputs(heldOut, adapter);
      const total = heldOut.reduce((sum, one, at) => sum + one.predicted.length * (losses[at]?.[0] ?? Number.NaN), 0);
      return total / tokens;
    },
    [Symbol.dispose]: () => session.dispose(),
  };
}
