import { describe, expect, it } from 'vitest';
import { MAX_ENCODED_FEATURES } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/index.ts';
import {
  declaredEncoding,
  declaredFeatures,
  fitCodes,
  readTable,
  stableSplit,
  suggestSchema,
} from '../../../../../src/ml/data/index.ts';
import { SampledColumn } from '../../../../../src/ml/data/inspect/column-roles.ts';
import { homeWith, train } from '../../../cli/train/files.ts';
import { fileOf, type Row } from './tables.ts';

const read = (rows: readonly Row[]) =>
  readTable(fileOf(rows), 'rows.csv', { format: 'auto', missing: 'fill', columnEncoding: 'extended' });
const times = <T>(length: number, one: (i: number) => T): T[] => Array.from({ length }, (_, i) => one(i));
/** Another word for each number. */
const word = (n: number): string => `w${String(n).replaceAll(/\d/g, (digit) => 'abcdefghij'[Number(digit)]!)}`;

describe('a table without numbers or categories', () => {
  it.each<[string, (i: number) => Row, string | undefined]>([
    ['users and items', (i) => ({ user: `U${i % 280}`, item: `I${i % 270}` }), undefined],
    [
      'names, postcodes and identifiers',
      (i) => ({ order: `O-${i}`, user: word(i % 280), area: `N${i % 270} 1AB` }),
      undefined,
    ],
    ['short texts that repeat', (i) => ({ query: `cheap ${word(i % 280)} 12` }), 'query'],
    ['words that repeat', (i) => ({ name: word(i % 280) }), 'name'],
    ['short texts and a code', (i) => ({ title: `a red ${word(i % 280)}`, user: `U${i % 270}` }), 'title'],
  ])('is read as what it is: %s', async (_, cells, text) => {
    const rows = times(600, (i) => ({ ...cells(i), label: i % 11 < 5 ? 'good' : 'bad' }));
    const { out, err } = await train(await homeWith({ 'a.csv': fileOf(rows) }), 'a.csv', '--dry-run', '-o', 'json');
    expect(out, err).not.toBe('');
    const { data } = JSON.parse(out).spec;
    expect([data.text?.[0], data.columnEncoding]).toEqual([text, text ? undefined : 'extended']);
  });
});

describe('a sample of 5000 in a million rows', () => {
  const random = seeded(1);
  const among = (values: number): string => `P${Math.floor(random() * values)}`;
  it.each([
    ['5000 products', () => among(5000), true],
    ['orders with one or two rows', () => among(700_000), false],
    ['identifiers, of which a fifth are alike', () => (random() < 0.2 ? 'guest' : among(1e12)), false],
  ])('shows whether a column has codes: %s', (_, cell, hasCodes) => {
    expect(new SampledColumn('key', times(5000, cell), 'point').hasCodes(0.005)).toBe(hasCodes);
  });
});

describe('rows that repeat', () => {
  const CODES = 300;
  async function split(others: (code: number, round: number) => Row) {
    const rows = times(10 * CODES, (i) => {
      const code = i % CODES;
      return { sku: `P${code}`, ...others(code, Math.floor(i / CODES)), label: code % 2 };
    });
    const table = await read(rows);
    return { table, ...stableSplit(table, { seed: 1, testRows: 300, validationRows: 100, basis: 'none' }) };
  }

  it.each([1, 2])('get the effect of their code if a code has %i different inputs', async (inputs) => {
    const { table, train, test, summary } = await split((_, round) => ({ shop: round % inputs }));
    expect(summary.hasRepeats).toBe(true);
    const { shared } = fitCodes(
      { shared: table, scale: undefined },
      { train, hasRepeats: summary.hasRepeats, isPublic: true },
    );
    for (const rows of [train, test])
      expect(rows.filter((row) => shared.read(Int32Array.of(row))[0] === 0).length).toBeLessThan(0.02 * rows.length);
  });

  it.each<[string, (code: number, round: number) => Row]>([
    ['other columns tell them apart', (code) => ({ income: 1000 + code })],
    ['a code has many inputs', (_, round) => ({ shop: round % 5 })],
  ])('stay in one set if %s', async (_, others) => {
    expect((await split(others)).summary.record.position).toBeUndefined();
  });
});

describe('a suggested schema', () => {
  it('lists as many codes as preset tabular takes', async () => {
    const codes = (i: number) => Object.fromEntries(times(4, (column) => [`code${column}`, `C${(i + column) % 500}`]));
    const rows = times(5000, (i) => ({ ...codes(i), label: i % 2 }));
    const { architecture, schema } = suggestSchema(await read(rows));
    expect(architecture).toEqual({ preset: 'tabular' });
    const encoding = declaredEncoding(declaredFeatures({ schema, columnEncoding: 'extended', missing: 'fill' }));
    expect(encoding).toHaveLength(MAX_ENCODED_FEATURES);
  });

  it('has no preset tabular if the features for empty cells are too many', async () => {
    const rows = times(3, (i) => Object.fromEntries(times(1002, (column) => [`x${column}`, i])));
    expect(suggestSchema(await read(rows)).architecture).toBeUndefined();
  });
});
