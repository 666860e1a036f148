/** `murmur train` and `kubectl apply` give one file the same Model. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { completeSpec, WrittenSpec } from '../../../../src/api/index.ts';
import { suggestSpec } from '../../../../src/cli/network/own-table.ts';
import { run } from '../../../../src/cli/run.ts';
import { newCodeModel } from '../../../../src/cli/train/code/new-model.ts';
import { png } from '../../ml/data/data-files.ts';
import { AGE, CHURN, csv, homeWith, train } from './files.ts';

const settingsOf = (spec: unknown) => completeSpec(WrittenSpec.parse(spec));

async function printed(files: Parameters<typeof homeWith>[0], ...words: readonly string[]): Promise<WrittenSpec> {
  const { code, out, err } = await train(await homeWith(files), ...words, '--dry-run');
  expect(code, err).toBe(0);
  return parse(out).spec;
}

const chat = (row: number): string =>
  JSON.stringify({
    messages: [
      { role: 'user', content: `What is ${row} plus one?` },
      { role: 'assistant', content: `It is ${row + 1}.` },
    ],
  });
const IMAGES = Object.fromEntries(Array.from({ length: 40 }, (_, at) => [`pets/${at % 2}/${at}.png`, png(1, 1, [at])]));
const TICKETS = { 'rows.csv': readFileSync('samples/text-classifier/tickets.csv') };
const hub = 'some/model';
const TEXTS = { text: ['text'], label: 'category' };

it.each([
  ['a table with classes', { 'rows.csv': csv(CHURN) }, ['rows.csv'], { data: { label: 'churn' } }],
  [
    'a table with a quantity',
    { 'rows.csv': csv({ ...AGE, price: (row) => ((row * 37) % 101) + 0.5 }) },
    ['rows.csv', '--label', 'price'],
    { task: 'regression', data: { label: 'price' } },
  ],
  ['small images', IMAGES, ['pets'], { architecture: { preset: 'cnn' }, data: {} }],
  ['a head', TICKETS, ['rows.csv', '--base', hub], { architecture: { pretrained: { hub } }, data: TEXTS }],
  [
    'an adapter of a language model',
    { 'chats.jsonl': Array.from({ length: 500 }, (_, row) => chat(row)).join('\n') },
    ['chats.jsonl', '--base', hub],
    { task: 'generation', architecture: { pretrained: { hub, lora: { rank: 8 } } }, data: {} },
  ],
])('%s', async (_, files, words, manifest) => {
  const spec = await printed(files, ...words);
  expect(settingsOf(spec)).toEqual(settingsOf({ ...manifest, data: { ...manifest.data, source: spec.data?.source } }));
});

const VISITS = { ...CHURN, day: (row: number) => new Date(((row * 37) % 400) * 86_400_000).toISOString().slice(0, 10) };

it('the table of a study', async () => {
  const spec = await suggestSpec({ file: 'rows.csv', label: 'churn' }, await homeWith({ 'rows.csv': csv(VISITS) }));
  const data = { partition: 'own', label: 'churn', schema: spec.data.schema };
  expect(settingsOf(spec)).toEqual(settingsOf({ task: 'classification', data }));
  expect(settingsOf(spec)).toMatchObject({ architecture: { preset: 'tabular' }, data: { missing: 'fill' } });
});

it('a schema that was printed for the basic encoding keeps it', async () => {
  const io = await homeWith({ 'rows.csv': csv(VISITS) });
  expect(await run(['data', 'rows.csv', '--label', 'churn', '--schema', '--column-encoding', 'basic'], io)).toBe(0);
  expect(settingsOf(parse(io.written.out())).data?.columnEncoding).toBe('basic');
});

it('own code', () => {
  const upload = { cid: 'bafyreidru3m5mcpqsk4obnimkt3pnjm6soasmgiicouvlp27ftjo5o2rsm', file: 'train.py' };
  const code = { runtime: 'torch', command: ['python', 'train.py'], upload };
  expect(settingsOf(newCodeModel({ name: 'mine', ...code }).spec)).toEqual(settingsOf({ code }));
});

it('--bits gives few bits to own code', () => {
  const upload = { cid: 'bafyreidru3m5mcpqsk4obnimkt3pnjm6soasmgiicouvlp27ftjo5o2rsm', file: 'train.py' };
  const { spec } = newCodeModel({ name: 'mine', runtime: 'torch', command: ['python', 'train.py'], upload, bits: 8 });
  expect(settingsOf(spec).learning.compression).toEqual({ bits: 8, explicit: ['bits'] });
});

it.each([
  [['--column-encoding', 'basic'], 'data.columnEncoding', 'basic'],
  [['--missing', 'refuse'], 'data.missing', 'refuse'],
  [['--test-rows', '7'], 'data.split.testRows', 7],
  [['--no-gate'], 'serving', { version: 'best' }],
])('the flag %j is not overruled by a default', async (flags, path, value) => {
  expect(settingsOf(await printed({ 'rows.csv': csv(CHURN) }, 'rows.csv', ...flags))).toHaveProperty(path, value);
});
