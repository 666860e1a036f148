/** The kinds of Model that `murmur train` is given exports for. */
import type { Random } from '../../../../src/lib/base/index.ts';
import { jsonLines } from '../../../unit/ml/learning/lora/engines.ts';
import { shuffled } from '../table.ts';

export interface Subject {
  readonly extension: string;
  /** Those of the first `murmur train`. */
  readonly flags: readonly string[];
  /** Nothing can be learned from a bad export. */
  exportOf(quality: 'good' | 'bad', random: Random): string | Buffer;
  request(model: string): { readonly path: string; readonly body: object };
}

export const BASE_REPOSITORY = 'test/llama';

/** The labels of a bad export belong to other rows, as after a wrong join. */
const table: Subject = {
  extension: 'csv',
  flags: ['--label', 'outcome'],
  exportOf(quality, random) {
    const rows = Array.from({ length: 800 }, () => [random(), random(), random()].map((x) => Math.round(1000 * x)));
    const labels = rows.map(([income, debt]) => (income! - debt! + 400 * (random() - 0.5) > 0 ? 'repaid' : 'late'));
    const written = quality === 'good' ? labels : shuffled(labels, random);
    return ['income,debt,savings,outcome', ...rows.map((row, at) => `${row},${written[at]}`)].join('\n');
  },
  request: (model) => ({
    path: `/v1/models/${model}:predict`,
    body: { instances: [{ income: 700, debt: 200, savings: 400 }] },
  }),
};

const BIRDS = ['starling', 'crow', 'robin', 'swift', 'owl', 'wren', 'lark'];

/** A bad export is random text, as after a wrong decoding. */
const adapter: Subject = {
  extension: 'jsonl',
  flags: ['--task', 'generation', '--base', BASE_REPOSITORY, '--epochs', '2', '--learning-rate', '0.01'],
  exportOf(quality, random) {
    const bird = (): string => BIRDS[Math.floor(random() * BIRDS.length)]!;
    const noise = (): string =>
      String.fromCodePoint(...Array.from({ length: 24 }, () => 33 + Math.floor(random() * 94)));
    const text = (): string => (quality === 'good' ? `the ${bird()} and the ${bird()} and the ${bird()}` : noise());
    return jsonLines(Array.from({ length: 120 }, () => ({ text: text() })));
  },
  request: (model) => ({ path: '/v1/completions', body: { model, prompt: 'the owl', max_tokens: 2 } }),
};

export const SUBJECTS = { table, adapter } as const;
export type SubjectName = keyof typeof SUBJECTS;
