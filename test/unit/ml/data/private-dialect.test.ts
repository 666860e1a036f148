/** With `learning.privacy`, a validator names all that the rows of its file have decided about reading it. */
import { expect, it } from 'vitest';
import { type OwnReading, TrainingSpec } from '../../../../src/api/index.ts';
import { DEFAULT_DATA_LIMITS } from '../../../../src/ml/data/index.ts';
import { prepareData } from '../../../../src/ml/data/tables.ts';

const PUBLIC = 'dose,day,label\n1.5,2024-01-31,0\n2.5,2024-02-15,1\n';
const USUAL = { separator: 'comma', decimal: 'point', encoding: 'utf-8', header: 'present' } as const;

/** The flag that the warning advises. */
async function advised(
  rows: string | Buffer,
  ownReading: OwnReading = {},
  learning: object = { privacy: { epsilon: '3' } },
) {
  const spec = TrainingSpec.parse({
    data: { source: { configMap: { name: 'a', key: 'b' } }, partition: 'own' },
    learning,
  });
  const init = { model: { spec }, data: Buffer.from(PUBLIC), ownData: Buffer.from(rows), ownReading };
  const { own } = await prepareData(init, { limits: DEFAULT_DATA_LIMITS, scratch: '' });
  return /--dialect (.*?),/.exec(own?.misfits?.join(' ') ?? '')?.[1];
}

it('names what was detected', async () => {
  expect(await advised(PUBLIC)).toBe('separator=comma decimal=point encoding=utf-8 header=present');
  expect(await advised(Buffer.from('1,5;2024-01-31;0\n2,5;2024-02-15;1\n', 'utf16le'))).toBe(
    'separator=semicolon decimal=comma encoding=utf-16le header=absent',
  );
});

it('names it behind a mapping too', async () => {
  const mapping = { columns: [{ name: 'dose', from: 'mg' }] };
  expect(await advised(PUBLIC.replace('dose', 'mg'), { mapping })).toContain('separator=comma decimal=point');
});

it('names the order of dates that a row can decide', async () => {
  expect(await advised('dose,day,label\n1.5,31/01/2024,0\n', { dialect: USUAL })).toBe('dates=dayFirst');
});

it('is silent once all is stated, and without privacy', async () => {
  expect([await advised(PUBLIC, { dialect: USUAL }), await advised(PUBLIC, {}, {})]).toEqual([undefined, undefined]);
});
