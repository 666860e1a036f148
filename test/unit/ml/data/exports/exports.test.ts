// The Parquet files have made-up rows, in the form in which Hugging Face's datasets writes them.
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { DEFAULT_DATA_LIMITS, inspectData } from '../../../../../src/ml/data/index.ts';
import { zip } from '../data-files.ts';
import { scratch } from '../read-data.ts';

const fileOf = (name: string) => readFileSync(new URL(`${name}.parquet`, import.meta.url));
const inspect = (file: Uint8Array) =>
  inspectData(file, 'export', { spec: { format: 'auto' } }, { limits: DEFAULT_DATA_LIMITS, scratch });
const TABLE = fileOf('class-names');

it.each([
  ['a table', TABLE, 60, ['ham', 'spam']],
  ['images', fileOf('images'), 60, ['dark', 'light']],
  ['parts without an extension', zip({ '20260101_00': TABLE, '20260101_01': TABLE }), 120, ['ham', 'spam']],
])('the classes of %s keep their names', async (_, file, rows, names) => {
  const found = await inspect(file);
  expect(found).toMatchObject({ rows, data: { classLabels: 'names' } });
  expect(found.classes).toEqual(names);
});

it('two splits are not joined', () =>
  expect(
    inspect(zip({ 'train_gen-00000-of-00001.parquet': TABLE, 'train_sft-00000-of-00001.parquet': TABLE })),
  ).rejects.toThrow(/train_gen.*train_sft/));

it('answers that are marked as bad are left out, with a note', async () => {
  const rows = [true, false, 'DOWN', 1].map((label) =>
    JSON.stringify({ messages: ['user', 'assistant'].map((role) => ({ role, content: 'a' })), label }),
  );
  const { notes } = await inspect(Buffer.from(rows.join('\n')));
  expect(notes.join()).toContain('marked as bad: 2');
});

it('train.json beside test.json is the table', async () => {
  const rows = (length: number) =>
    Buffer.from(JSON.stringify(Array.from({ length }, (_, at) => ({ size: at % 7, label: at % 2 ? 'owl' : 'wren' }))));
  const found = await inspect(zip({ 'train.json': rows(60), 'test.json': rows(20) }));
  expect(found).toMatchObject({ rows: 60, classes: ['owl', 'wren'] });
});
