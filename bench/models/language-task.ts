import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { type Lora, loraSettingsOf, TrainingSpec } from '../../src/api/index.ts';
import { seeded, shuffle } from '../../src/lib/base/index.ts';
import { elementsOf } from '../../src/ml/graph/index.ts';
import { RunningAverage } from '../../src/ml/learning/exchange/running-average.ts';
import { AdamW } from '../../src/ml/learning/thread/lora/adamw.ts';
import { PIECE_TOKENS, tokenize } from '../../src/ml/learning/thread/lora/sequences.ts';
import type { NamedTensor } from '../../src/ml/learning/types.ts';
import { decoderNetwork, loadAdapterSession, openCheckpoint, openDecoder } from '../../src/ml/pretrained/index.ts';
import type { Context } from './context.ts';
import { loadOptions, viewsOf } from './executor.ts';
import { MOUNTED } from './stage.ts';

export const LORA = { rank: 8 } as const;
/** About 100 tokens. */
const ROW_CHARACTERS = 440;
const TINY = { rows: 100, heldOut: 2 } as const;
export const TOPICS = 'from pydoc_data.topics import topics; print("\\n\\n".join(topics.values()))';

/** Adapting a language model to the documentation or the source code that Python ships. */
export interface LanguageTask extends Disposable {
  /** Folders of the model and of train.jsonl. */
  readonly claims: { readonly base: string; readonly data: string };
  /** The token sequences that validators make of train.jsonl. */
  readonly sequences: readonly (readonly number[])[];
  /** Makes an adapter of numbers that are in the order of the tensors' names. Default: zeros, which leave the base as it is. */
  adapterOf(flat?: Float32Array): readonly NamedTensor[];
  spec(learning?: object): ReturnType<typeof specOf>;
  /** Trains a new adapter in this thread, without end. After each round, it yields the running average that a validator would serve. */
  train(
    learning: object,
    seed: number,
  ): Generator<{ readonly rows: number; readonly tensors: readonly NamedTensor[] }, never>;
  /** On text that is not in train.jsonl. It blocks the thread for seconds. */
  lossOf(adapter: readonly NamedTensor[]): number;
}

export const specOf = (learning: object = {}, lora: Lora = LORA, split: object = {}) => ({
  task: 'generation',
  architecture: { pretrained: { ...MOUNTED, lora } },
  data: { source: { claim: { claimName: 'data', path: 'train.jsonl' } }, split },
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

/** What differs between tasks. The first rows are held out. */
interface Material {
  readonly base: string;
  readonly lora: Lora;
  readonly rows: readonly string[];
  readonly heldOutRows: number;
  /** Absent: the defaults of a Model. */
  readonly split?: object;
}

function reference(context: Context): Material {
  const text = execFileSync(context.python, ['-X', 'utf8', '-c', TOPICS], { encoding: 'utf8', maxBuffer: 2 ** 24 });
  const all = rowsOf(text);
  const rows = [...shuffle(Int32Array.from(all.keys()), seeded(1))].flatMap((row) => all[row] ?? []);
  return { base: context.model('distilgpt2'), lora: LORA, rows, heldOutRows: 24 };
}

function code(context: Context): Material {
  const folder = join(context.options.models, 'code-task');
  const file = join(folder, 'rows.json');
  if (!existsSync(file)) context.script('code_task.py', { folder });
  return {
    base: join(folder, 'base'),
    lora: { ...LORA, targetModules: ['all-linear'] },
    rows: JSON.parse(readFileSync(file, 'utf8')) as string[],
    heldOutRows: 128,
    // About as many as distilgpt2 gets. The defaults are sized in seconds, and would take longer than the training of this base.
    split: { testRows: 24, validationRows: 12 },
  };
}

function codeForGpt2(context: Context): Material {
  return { base: context.model('distilgpt2'), lora: LORA, rows: code(context).rows, heldOutRows: 48 };
}

const MATERIALS = { code, 'code-gpt2': codeForGpt2, reference } as const;
export type TaskName = keyof typeof MATERIALS;

export async function languageTask(context: Context, name: TaskName): Promise<LanguageTask> {
  const { isTiny } = context.options;
  const { base, lora, rows, heldOutRows, split } = MATERIALS[name](context);
  const training = rows.slice(heldOutRows, isTiny ? heldOutRows + TINY.rows : undefined);
  const claims = { base, data: context.folder() };
  writeFileSync(join(claims.data, 'train.jsonl'), training.map((text) => `${JSON.stringify({ text })}\n`).join(''));

  const model = await openDecoder(await openCheckpoint(claims.base));
  const sequencesOf = (texts: readonly string[]) =>
    texts.flatMap((completion, row) => tokenize(model, { row, prompt: '', completion }).sequences);
  const heldOut = sequencesOf(rows.slice(0, isTiny ? TINY.heldOut : heldOutRows));
  const tokens = heldOut.reduce((sum, { predicted }) => sum + predicted.length, 0);
  const examples = sequencesOf(training);
  const sequences = examples.map((one) => [...one.tokens]);
  context.log(`${sequences.length} sequences with ${sequences.flat().length} tokens, and ${tokens} held-out tokens`);
  const network = decoderNetwork(model, lora);
  const options = await loadOptions('onnxruntime', context.folder(), name === 'code' ? 1 : availableParallelism());
  const session = await loadAdapterSession(network, PIECE_TOKENS, options);
  const length = network.parameters.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const byName = network.parameters.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return {
    claims,
    sequences,
    adapterOf: (flat = new Float32Array(length)) => viewsOf(flat, byName),
    spec: (learning) => specOf(learning, lora, split),
    *train(learning, seed) {
      const settings = loraSettingsOf(TrainingSpec.parse(specOf(learning)));
      const [weights, random] = [new Float32Array(length), seeded(seed)];
      const adapter = viewsOf(weights, network.parameters);
      for (const { shape, data } of adapter.filter(({ name }) => name.endsWith('.lora_A.weight')))
        data.set(data.map(() => (2 * random() - 1) / Math.sqrt(shape[1] ?? 1)));
      const [optimizer, average] = [new AdamW(length, settings), new RunningAverage(weights, false)];
      const order = [...shuffle(Int32Array.from(examples.keys()), random)].flatMap((row) => examples[row] ?? []);
      for (let step = 1; ; step++) {
        const batch = order.splice(0, settings.batchSize);
        order.push(...batch);
        const { flat, weight } = session.gradients(batch, adapter);
        optimizer.step(weights, flat, weight, [{ offset: 0, length, rate: settings.learningRate(1), isDecayed: true }]);
        if (step % settings.localSteps !== 0) continue;
        average.observe(weights);
        yield { rows: step * settings.batchSize, tensors: viewsOf(average.flat.slice(), network.parameters) };
      }
    },
    lossOf(adapter) {
      const losses = session.outputs(heldOut, adapter);
      const total = heldOut.reduce((sum, one, at) => sum + one.predicted.length * (losses[at]?.[0] ?? Number.NaN), 0);
      return total / tokens;
    },
    [Symbol.dispose]: () => session.dispose(),
  };
}
