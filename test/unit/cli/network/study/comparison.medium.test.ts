import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ownFileOf, suggestSpec } from '../../../../../src/cli/network/own-table.ts';
import { schemaOf, widened } from '../../../../../src/cli/network/study/common-model.ts';
import { comparisonLines, profileLines, warningsOf } from '../../../../../src/cli/network/study/comparison.ts';
import { compareOwnFile } from '../../../../../src/cli/network/study/own-check.ts';
import { type Profile, profileSchema, withPooledScaling } from '../../../../../src/ml/data/index.ts';
import { type Patient, patients, scratchIo } from './patients.ts';

const same = (row: Patient): object => row;

async function study() {
  const io = await scratchIo();
  await writeFile(join(io.folder, 'north.csv'), patients(600, 1));
  const spec = await suggestSpec({ file: 'north.csv', label: 'ill' }, io);
  const offered = { name: 'risk', uid: 'uid', spec: { ...spec, learning: { commonRounds: {} } } };
  const model = widened(offered, [{ categories: [[], ['M', 'F']], classes: [] }]);
  const north = (await compareOwnFile(model, { file: 'north.csv', reading: {} }, [], io)).profile!;
  const check = async (text: string, flags: object = {}) => {
    await writeFile(join(io.folder, 'south.csv'), text);
    return compareOwnFile(model, ownFileOf({ file: 'south.csv', ...flags }), [{ owner: 'north', profile: north }], io);
  };
  return { io, check, north, schema: schemaOf(model)! };
}

describe('an owner whose file differs', () => {
  it('gets no warning for other patients of the same kind', async () => {
    const { check, io } = await study();
    for (const [rows, seed] of [
      [60, 2],
      [150, 3],
      [900, 4],
    ] as const)
      expect((await check(patients(rows, seed))).warnings).toEqual([]);
    expect(io.written.err()).toMatch(/^COLUMN +YOU +NORTH\n\(rows\) +about 900 +about 600\nage +5\d.* 5\d/m);
  });

  it.each<[string, (row: Patient, at: number) => object]>([
    ['--map sex:M=male', (row) => ({ ...row, sex: row.sex === 'male' ? 'M' : 'F' })],
    ['--factor weight=0.45359', (row) => ({ ...row, weight: Math.round(row.weight * 2.2046) })],
    ['--factor chol=38.67', (row) => ({ ...row, chol: (row.chol / 38.67).toFixed(2) })],
    ['--unknown chol=0', (row, at) => ({ ...row, chol: at % 4 ? row.chol : 0 })],
    ['--unknown age=-999', (row, at) => ({ ...row, age: at % 20 ? row.age : -999 })],
  ])('is told %s, with which the warning goes', async (flag, quirk) => {
    const { check } = await study();
    const text = patients(400, 2, quirk);
    const { warnings } = await check(text);
    expect(warnings).toEqual([expect.stringContaining(flag)]);
    const advised = Object.groupBy(warnings.join().matchAll(/--(\w+) (\S+)/g), ([, name]) => name!);
    const flags = Object.fromEntries(Object.entries(advised).map(([name, all]) => [name, all!.map((one) => one[2])]));
    expect((await check(text, flags)).warnings).toEqual([]);
  });

  it.each<[RegExp, (row: Patient) => object]>([
    [/column weight is 0 in all .*--unknown weight=0$/, (row) => ({ ...row, weight: 0 })],
    [/column age is 60 in all or nearly all rows\.$/, (row) => ({ ...row, age: 60 })],
    [/column chol is empty/, (row) => ({ ...row, chol: '' })],
    [/all or nearly all of the labels are no, but \d+ % at others/, (row) => ({ ...row, ill: 'no' })],
    [/column age has values around \d.* Check its unit and meaning\.$/, (row) => ({ ...row, age: row.age + 273 })],
  ])('is told that %s', async (warning, quirk) => {
    expect((await (await study()).check(patients(400, 2, quirk))).warnings).toEqual([expect.stringMatching(warning)]);
  });

  it('is warned of a handful of rows, and shares nothing about them', async () => {
    const { check, io } = await study();
    expect((await check(patients(6, 2))).profile).toEqual({ columns: [] });
    expect(io.written.err()).toContain('describe single people');
  });

  it('is the only one that is warned among three', async () => {
    const { check, north, schema } = await study();
    const pounds = (await check(patients(400, 2, (row) => ({ ...row, weight: row.weight * 2.2 })))).profile!;
    const west = (await check(patients(400, 3))).profile!;
    const others = [
      { owner: 'south', profile: pounds },
      { owner: 'west', profile: west },
    ];
    expect(warningsOf({ schema, own: north, others }).map(({ owner }) => owner)).toEqual(['south']);
  });
});

it('shows no group of fewer than ten rows in a profile, whatever its size', async () => {
  const { check } = await study();
  const withRare = async (count: number): Promise<Profile> => {
    const rare = { sex: 'F', weight: 99, chol: '', ill: 'yes' };
    const text = patients(400, 2, (row, at) => ({
      ...row,
      age: 60,
      sex: 'male',
      weight: 70,
      chol: 200,
      ill: 'no',
      ...(at < count && rare),
    }));
    return (await check(text)).profile!;
  };
  const none = await withRare(0);
  for (const count of [1, 9]) expect(await withRare(count)).toEqual(none);
  expect(JSON.stringify(await withRare(10))).toMatch(/"F","percent":3.*"mean":70\.7.*"empty":3.*"yes","percent":3/);
});

it('leaves a few far values out of the statistics, and still names their flag', async () => {
  const { check } = await study();
  const { profile, warnings } = await check(patients(150, 2, (row, at) => ({ ...row, age: at < 9 ? 999 : row.age })));
  const rest = (await check(patients(150, 2, (row, at) => ({ ...row, age: at < 9 ? '' : row.age })))).profile;
  expect({ ...profile?.columns[0]?.numbers, quantiles: [] }).toEqual({ ...rest?.columns[0]?.numbers, quantiles: [] });
  expect(warnings).toEqual([expect.stringContaining('--unknown age=999')]);
});

it('scales by the rows of all owners, as one table with all of them would', async () => {
  const { check, north, schema, io } = await study();
  const children = (row: Patient): object => ({ ...row, age: Math.round(row.age / 6) });
  const south = (await check(patients(1200, 2, children))).profile!;
  await writeFile(join(io.folder, 'all.csv'), patients(600, 1, same) + patients(1200, 2, children).replace(/.*\n/, ''));
  const together = (await suggestSpec({ file: 'all.csv', label: 'ill' }, io)).data.schema?.columns?.[0];
  const [age] = withPooledScaling(schema, [north, south], true).columns ?? [];
  expect([age?.offset, age?.factor]).toEqual([together?.offset, together?.factor]);
  expect(age?.offset).not.toBe(schema.columns?.[0]?.offset);
  const bins = age?.bins?.map(Number) ?? [];
  // Two of three rows are those of children.
  expect(bins.filter((edge) => edge < 18).length / bins.length).toBeCloseTo(2 / 3, 1);
});

it('prints any valid profile as plain text, and scales by it', async () => {
  const { north, schema } = await study();
  const name = fc.constantFrom('male', '\u001b[2J', 'a\nb', '\u202e', '__proto__');
  const percent = fc.integer({ min: 1, max: 100 });
  const quantity = fc.oneof(fc.double({ min: -1e17, max: 1e17, noNaN: true }), fc.constantFrom(0, 1, -1e17));
  const numbers = fc.record(
    {
      mean: quantity,
      deviation: quantity.map(Math.abs),
      quantiles: fc.array(quantity, { minLength: 2 }),
      apart: fc.record({ value: quantity, percent }),
    },
    { requiredKeys: ['mean', 'deviation'] },
  );
  const column = fc.record(
    { name, empty: percent, shares: fc.array(fc.record({ name, percent })), numbers },
    { requiredKeys: ['name'] },
  );
  const columns = fc.array(column, { minLength: north.columns.length, maxLength: north.columns.length });
  const profiles = fc.record(
    { rows: fc.integer({ min: 30, max: 1e9 }), columns, label: column },
    { requiredKeys: ['columns'] },
  );
  fc.assert(
    fc.property(profiles, (given) => {
      const profile = profileSchema.parse(given);
      const comparison = { schema, own: north, others: [{ owner: 'south', profile }] };
      const lines = [
        ...comparisonLines(comparison),
        ...profileLines(profile, schema),
        ...warningsOf(comparison).map(({ text }) => text),
      ];
      expect(lines.join('')).not.toMatch(/\p{C}|NaN|Infinity/u);
      expect(JSON.stringify(withPooledScaling(schema, [north, profile], true))).not.toMatch(/NaN|∞/);
    }),
    { seed: 140, numRuns: 150 },
  );
});
