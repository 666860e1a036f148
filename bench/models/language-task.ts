import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { Lora } from '../../src/api/index.ts';
import { elementsOf } from '../../src/ml/graph/index.ts';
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

/** Adapting a language model to the source code that Python ships. */
export interface LanguageTask extends Disposable {
  /** Folders of the model and of train.jsonl. */
  readonly claims: { readonly base: string; readonly data: string };
  /** Makes an adapter of numbers that are in the order of the tensors' names. Default: zeros, which leave the base as it is. */
  adapterOf(flat?: Float32Array): readonly NamedTensor[];
  spec(learning?: object): ReturnType<typeof specOf>;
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

const MATERIALS = { code, 'code-gpt2': codeForGpt2 } as const;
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
  context.log(`${training.length} rows, and ${tokens} held-out tokens`);
  const network = decoderNetwork(model, lora);
  const options = await loadOptions('onnxruntime', context.folder(), name === 'code' ? 1 : availableParallelism());
  const session = await loadAdapterSession(network, PIECE_TOKENS, options);
  const length = network.parameters.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const byName = network.parameters.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  return {
    claims,
    adapterOf: (flat = new Float32Array(length)) => viewsOf(flat, byName),
    spec: (learning) => specOf(learning, lora, split),
    lossOf(adapter) {
      const losses = session.outputs(heldOut, adapter);
      const total = heldOut.reduce((sum, one, at) => sum + one.predicted.length * (losses[at]?.[0] ?? Number.NaN), 0);
      return total / tokens;
    },
    [Symbol.dispose]: () => session.dispose(),
  };
}
