import { describe, expect, it } from 'vitest';
import { type InspectFlags, inspectFile } from '../../../../src/cli/train/inspect.ts';
import { safe, type UnlabelledOptions, unlabelledRecords } from '../../../../src/ml/data/index.ts';
import { zip } from '../../ml/data/data-files.ts';
import { workbookParts } from '../../ml/data/typed/fixtures.ts';
import { CHURN, csv, homeWith } from './files.ts';

type Files = Parameters<typeof homeWith>[0];

const inspect = async (files: Files, flags: Partial<InspectFlags> = {}) =>
  inspectFile({ file: Object.keys(files)[0]!.split('/')[0]!, ...flags }, await homeWith(files));

async function toPredict(file: Uint8Array, options: Partial<UnlabelledOptions> & { readonly columns: number }) {
  const notes: string[] = [];
  const records = await Array.fromAsync(
    unlabelledRecords(file, safe`new`, { ...options, onNote: (note) => notes.push(note) }),
  );
  return { first: records[0]?.instance, notes: notes.join('\n') };
}

describe('files that are not read', () => {
  const rows = csv(CHURN);
  const OTHERS = { 'notes.csv': rows, 'more.json': '[]', 'part-2.csv.bz2': 'BZ', '_old/part-0.csv': rows };
  const NO_DATA = { _SUCCESS: '', 'README.txt': 'Rows', 'paper.pdf': '%PDF' };
  const inFolder = (files: Files) =>
    Object.fromEntries(Object.entries(files).map(([name, content]) => [`set/${name}`, content]));
  const unusedIn = (notes: string) => /Not used: (.*)\.$/m.exec(notes)?.[1]?.split(', ').sort();

  it.each([
    ['parts', { 'part-0.csv': rows, 'part-1.csv': rows }],
    ['one table', { 'rows.csv': rows }],
    ['given sets', { 'train.csv': rows, 'test.csv': csv({ ...CHURN, age: (row) => 100 + row }) }],
  ])('are named beside %s', async (_, tables) => {
    const { notes } = await inspect(inFolder({ ...tables, ...OTHERS, ...NO_DATA }));
    expect(unusedIn(notes.join('\n'))).toEqual(Object.keys(OTHERS).sort());
  });

  it.each([[['part-0.csv', 'part-1.csv']], [['rows.csv']]])('are named in a prediction from %j', async (names) => {
    const archive = zip({ ...Object.fromEntries(names.map((name) => [name, 'age\n7\n8'])), 'more.json': '[]' });
    expect(unusedIn((await toPredict(archive, { columns: 1 })).notes)).toEqual(['more.json']);
  });

  it('are named beside conversations', async () => {
    const line = '{"prompt": "Hello", "completion": "Good day"}\n';
    const { notes } = await inspect(inFolder({ 'train.jsonl': line, 'more.jsonl': line }), { task: 'generation' });
    expect(unusedIn(notes.join('\n'))).toEqual(['more.jsonl']);
  });
});

describe('a hidden sheet', () => {
  const cell = (text: string) => `<c t="str"><v>${text}</v></c>`;
  const HIDDEN = '<sheet name="Old" state="hidden" r:id="a"/>';
  const VISIBLE = '<sheet name="New" r:id="a"/>';

  function workbook(table: string, sheets: string): Files {
    const rows = table.split('\n').map((line) => `<row>${line.split(',').map(cell).join('')}</row>`);
    const list = Buffer.from(`<workbook><sheets>${sheets}</sheets></workbook>`);
    return { 'rows.xlsx': zip({ ...workbookParts(rows.join('')), 'xl/workbook.xml': list }) };
  }

  it.each<[string, string, Partial<InspectFlags>]>([
    ['a table', csv(CHURN), {}],
    ['conversations', 'prompt,completion\nHello,Good day', { task: 'generation' }],
  ])('is named beside %s', async (_, table, flags) => {
    const { notes } = await inspect(workbook(table, HIDDEN + VISIBLE), flags);
    expect(notes.join('\n')).toContain('The table is sheet New. Not used: Old (hidden).');
  });

  it('is named if no other has rows, and can be chosen', async () => {
    const file = workbook(csv(CHURN), HIDDEN);
    await expect(inspect(file)).rejects.toThrow('It also has Old (hidden). To use another sheet, set --dialect sheet.');
    expect((await inspect(file, { dialect: ['sheet=Old'] })).rows).toBe(60);
  });
});

describe('a table without a header that looks separated by blanks', () => {
  const lines = Array.from({ length: 40 }, (_, row) => `2024-01-01 10:0${row % 10},size ${row % 3}`);
  const files = { 'rows.csv': lines.join('\n') };

  it('gets a note whose advice gives the right columns', async () => {
    const { notes } = await inspect(files, { label: 'last' });
    const [, advice = ''] = /but commas would fit too.* set --dialect (\S+)\./.exec(notes.join('\n')) ?? [];
    const followed = await inspect(files, { label: 'last', dialect: [advice] });
    expect(followed).toMatchObject({ rows: 40, classes: ['size 0', 'size 1', 'size 2'] });
    expect(followed.notes.join()).not.toContain('blanks');
  });

  it('is predicted with the separator of the Model', async () => {
    const schema = { columns: [{ kind: 'date' } as const] };
    const read = await toPredict(Buffer.from(files['rows.csv']), {
      columns: 1,
      schema,
      dialect: { separator: 'comma' },
    });
    expect(read).toEqual({ first: ['2024-01-01T10:00:00.000Z'], notes: '' });
  });
});
