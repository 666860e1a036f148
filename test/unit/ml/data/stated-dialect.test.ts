/** An export that contradicts the dialect of its owner is never misread in silence, and its message names the dialect. */
import { expect, it } from 'vitest';
import { type OwnReading, TrainingSpec } from '../../../../src/api/index.ts';
import { DEFAULT_DATA_LIMITS } from '../../../../src/ml/data/index.ts';
import { prepareData } from '../../../../src/ml/data/tables.ts';

const USUAL = { separator: 'comma', decimal: 'point', encoding: 'utf-8', header: 'present' } as const;
/** Too few rows have an umlaut for the warning about unknown categories. */
const ROWS = Array.from({ length: 60 }, (_, i) => `${i}.5,${i % 20 === 0 ? 'Süd' : 'Nord'},${i % 2}\n`).join('');
const TABLE = `dose,ward,label\n${ROWS}`;

async function read(rows: string | Buffer, ownReading: OwnReading, data: object = {}) {
  const source = { configMap: { name: 'a', key: 'b' } };
  const spec = TrainingSpec.parse({ data: { source, partition: 'own', ...data } });
  const init = { model: { spec }, data: Buffer.from(TABLE), ownData: Buffer.from(rows), ownReading };
  const { own } = await prepareData(init, { limits: DEFAULT_DATA_LIMITS, scratch: '' });
  return own!;
}

it.each([
  ['separator=semicolon decimal=comma', TABLE.replaceAll(',', ';').replaceAll('.', ',')],
  ['separator=tab', TABLE.replaceAll(',', '\t')],
  ['header=absent', ROWS],
  ['encoding=windows-1252', Buffer.from(TABLE, 'latin1')],
])('refuses an export with %s, and advises a flag that reads it', async (fields, rows) => {
  const { message } = await read(rows, { dialect: USUAL }).catch((error) => error);
  expect(message).toContain(`seems to be written with ${fields},`);
  const [, flag = ''] = /--dialect (.*?),/.exec(message) ?? [];
  const dialect = Object.fromEntries(flag.split(' ').map((pair) => pair.split('=')));
  const all = Int32Array.from({ length: 60 }, (_, i) => i);
  expect((await read(rows, { dialect })).read(all)).toEqual((await read(TABLE, {})).read(all));
});

it('names the separator behind a mapping too', async () => {
  const mapping = { columns: [{ name: 'dose', from: 'mg' }] };
  const rows = TABLE.replace('dose', 'mg').replaceAll(',', ';');
  await expect(read(rows, { dialect: USUAL, mapping })).rejects.toThrow('written with separator=semicolon,');
});

it('does not blame the dialect for another fault', async () => {
  const { message } = await read(TABLE.replace('dose', 'mg'), { dialect: USUAL }).catch((error) => error);
  expect(message).toMatch(/^There is no column "dose"/);
});

it.each(['fill', 'drop'])('warns of a few cells in the wrong encoding with data.missing: %s', async (missing) => {
  const warnings = async (rows: Buffer, encoding: string) =>
    (await read(rows, { dialect: { encoding } }, { missing })).misfits;
  const [western, unicode] = [Buffer.from(TABLE, 'latin1'), Buffer.from(TABLE)];
  expect(await warnings(western, 'utf-8')).toEqual([expect.stringContaining('wrong encoding')]);
  expect(await warnings(unicode, 'windows-1252')).toEqual([expect.stringContaining('"SÃ¼d"')]);
  expect([await warnings(western, 'windows-1252'), await warnings(unicode, 'utf-8')]).toEqual([[], []]);
});

it('warns of the encoding outside of categories', async () => {
  const { misfits } = await read(Buffer.from(TABLE, 'latin1'), { dialect: USUAL }, { ignore: ['ward'] });
  expect(misfits).toEqual([expect.stringContaining('written with encoding=windows-1252,')]);
});
