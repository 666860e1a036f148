import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { type ModelData, type TaskName, TrainingSpec } from '../../../../src/api/index.ts';
import {
  type DataBytes,
  type DataFile,
  DEFAULT_DATA_LIMITS,
  type RawExamples,
  readRawExamples,
  type UnlabelledExampleOptions,
  unlabelledExamples,
} from '../../../../src/ml/data/index.ts';
import { npy, png, zip } from './data-files.ts';
import { problemOf, scratch } from './read-data.ts';
import { fixture } from './typed/fixtures.ts';

const TEXT = { text: ['text'] };
const [DARK, LIGHT] = [png(1, 1, [0]), png(2, 1, [255, 255])];
const csv = (...lines: readonly string[]): Buffer => Buffer.from(lines.join('\n'));

/** Each example with its label; the validator's own if it has some. */
async function read(data: DataFile, fields: Partial<ModelData>, more: { ownData?: DataFile; task?: TaskName } = {}) {
  const spec = TrainingSpec.parse({
    task: more.task,
    architecture: { pretrained: { hub: 'a/b' } },
    data: { source: { configMap: { name: 'c', key: 'train' } }, ...fields },
  });
  const context = { limits: DEFAULT_DATA_LIMITS, scratch };
  const { shared, own } = await readRawExamples({ model: { spec }, data, ownData: more.ownData }, context);
  const all = (examples: RawExamples) =>
    Promise.all(
      [...examples.labels].map(async (label, row) => [
        await examples.read(row),
        shared.schema?.classes?.[label] ?? label,
      ]),
    );
  try {
    return await all(own ?? shared);
  } finally {
    shared.close();
    own?.close();
  }
}

describe('texts of a table', () => {
  const lines = ['text,topic', '"Où est ma carte,\n""vite"" ?",card', 'NA,other'];
  const expected = [
    ['Où est ma carte,\n"vite" ?', 'card'],
    ['NA', 'other'],
  ];

  it.each([
    ['CSV', csv(...lines)],
    ['CSV of Windows', Buffer.from(lines.join('\n').replaceAll('\n', '\r\n'), 'latin1')],
    ['CSV of Excel for the Mac', Buffer.from(lines.join('\r'))],
    ['UTF-16 with tabs', Buffer.from(`\uFEFF${lines.join('\n').replace(/,(?=\w)/g, '\t')}`, 'utf16le')],
    ['gzip', gzipSync(csv(...lines))],
    ['a zip', zip({ 'train.csv': csv(...lines) })],
    ['JSON Lines', csv(...expected.map(([text, topic]) => JSON.stringify({ topic, text })))],
  ])('are read from %s', async (_what, file) => {
    expect(await read(file, TEXT)).toEqual(expected);
  });

  it.each(['snappy.parquet', 'birds.xlsx', 'birds.jsonl'])('are the same in %s as in CSV', async (name) => {
    const fields = { text: ['site'], label: 'species', missing: 'drop' as const };
    const examples = await read(fixture(name), fields);
    expect(examples[2]).toEqual(['forêt 🌲', 'finch']);
    expect(examples).toEqual(await read(fixture('birds.csv'), fields));
  });

  it('are joined in the order of data.text, and other columns need not be readable', async () => {
    const rows = [
      { body: 'b', meta: { a: [1] }, title: 't', stars: 4.5 },
      { body: 'only', meta: { a: [] }, title: null, stars: 1 },
    ];
    const file = csv(...rows.map((row) => JSON.stringify(row)));
    expect(await read(file, { text: ['title', 'body'], label: 'stars' }, { task: 'regression' })).toEqual([
      ['t\nb', 4.5],
      ['only', 1],
    ]);
  });

  it('are dropped or filled if they are missing, as data.missing says', async () => {
    const file = csv('text,topic', 'one,a', ',a', 'two,b');
    await expect(read(file, TEXT)).rejects.toThrow(
      /^Row 3 of train has an empty cell .* must be a text.*data\.missing/,
    );
    expect((await read(file, { ...TEXT, missing: 'drop' })).join()).toBe('one,a,two,b');
    expect((await read(file, { ...TEXT, missing: 'fill' })).join()).toBe('one,a,,a,two,b');
  });

  it("of the validator's own get the classes of the shared data", async () => {
    const [shared, fields] = [csv('text,topic', 'x,a', 'y,b'), { ...TEXT, partition: 'own' as const }];
    expect(await read(shared, fields, { ownData: csv('topic,id,text', 'b,7,mine') })).toEqual([['mine', 'b']]);
    await expect(read(shared, fields, { ownData: csv('text,topic', 'mine,c') })).rejects.toThrow(/own data.*"c"/);
    await expect(read(shared, fields)).rejects.toThrow(/no data of its own/);
  });

  it.each<[RegExp, DataFile, Partial<ModelData>]>([
    [/has no column "body"; its columns are text, topic/, csv(...lines), { text: ['body'] }],
    [/is in data\.text and in data\.label/, csv(...lines), { ...TEXT, label: 'text' }],
    [/no column for the labels/, csv(...lines), { text: ['text', 'topic'] }],
    [/Row 3 of train has 3 columns/, csv('text,topic', 'x,a', 'y, z,b', 'y,b'), TEXT],
    [/is a table.*Set data\.text/, csv(...lines), {}],
    [/has images, but data\.text/, zip({ 'a/1.png': DARK, 'b/1.png': LIGHT }), TEXT],
    [/has arrays of numbers/, zip({ 'x.npy': npy([1, 1], [1]), 'y.npy': npy([1], [0]) }), TEXT],
  ])('are refused with %s', async (message, file, fields) => {
    await expect(read(file, fields)).rejects.toThrow(message);
  });

  it('are suggested for a model of numbers', async () => {
    const rows = Array.from({ length: 300 }, (_, i) => `Why was I charged ${i} euros twice?,${i % 3}`);
    expect(await problemOf(csv('question,topic', ...rows))).toMatch(/set data\.text to \[question\]/);
  });
});

describe('images for a pretrained model', () => {
  it('are their files, labelled by folders or by a table', async () => {
    expect(await read(zip({ 'night/1.png': DARK, 'day/1.png': LIGHT }), {})).toEqual([
      [DARK, 'night'],
      [LIGHT, 'day'],
    ]);
    const file = zip({ '1.png': DARK, '2.png': LIGHT, 'labels.csv': 'file,lux\n2.png,900.5\n1.png,0.25' });
    expect(await read(file, {}, { task: 'regression' })).toEqual([
      [DARK, 0.25],
      [LIGHT, 900.5],
    ]);
  });

  it('are refused by name if they are not images', async () => {
    await expect(read(zip({ 'a/1.png': DARK, 'b/1.png': 'text' }), {})).rejects.toThrow(
      /b\/1\.png in train is not a PNG/,
    );
  });
});

describe('examples to predict', () => {
  async function inputs(file: DataBytes, options: Partial<UnlabelledExampleOptions>) {
    const all = [];
    for await (const { input } of unlabelledExamples(file, 'new', { onNote() {}, ...options })) all.push(input);
    return all;
  }

  it('are the texts of a table, which may have one column', async () => {
    expect(await inputs(csv('id,text', '1,one', '2,', '3,"a\nb"'), { ...TEXT, missing: 'drop' })).toEqual([
      'one',
      undefined,
      'a\nb',
    ]);
    expect(await inputs(csv('text', 'my card, please', 'a new card', 'a lost card'), TEXT)).toEqual([
      'my card, please',
      'a new card',
      'a lost card',
    ]);
  });

  it('are the files of images', async () => {
    expect(await inputs(zip({ '1.png': DARK, '2.png': LIGHT }), {})).toEqual([DARK, LIGHT]);
    expect(await inputs(DARK, {})).toEqual([DARK]);
    await expect(inputs(DARK, TEXT)).rejects.toThrow(/The model takes texts/);
  });
});
