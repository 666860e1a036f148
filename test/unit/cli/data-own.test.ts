import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { expect, it } from 'vitest';
import { type DataFlags, data } from '../../../src/cli/commands/data.ts';
import { withMapping } from '../../../src/cli/program/mapping-flags.ts';
import { inCents, loans } from '../ml/data/own/loans.ts';
import { scratch } from '../ml/data/read-data.ts';
import { fakeIo } from './fake-io.ts';

async function shown(flags: DataFlags, folder = join(import.meta.dirname, '../ml/data/own')) {
  const io = fakeIo({ folder });
  await data({ ...flags, output: 'json' }, io);
  return JSON.parse(io.written.out());
}
const dates = { file: 'owner_day_first.csv', own: 'owner_month_first.csv', dialect: ['dates=dayFirst'] };
const cities = { file: 'owner_cp1251.csv', own: 'owner_utf8.csv', dialect: ['encoding=windows-1251'] };

it.each([
  ['dates', 'monthFirst', dates],
  ['encoding', 'utf-8', cities],
])('--own-dialect %s=%s gives both files the same rows', async (field, value, flags) => {
  const { first, own, validatorNode } = await shown({ ...flags, ownDialect: [`${field}=${value}`] });
  expect(own).toMatchObject({ rows: 60, first, warnings: [] });
  expect(validatorNode).toEqual({ data: { dialect: { [field]: value } } });
});

it('warns of dates only if they seem to be in the other order', async () => {
  expect((await shown(dates)).own.warnings).toEqual([expect.stringMatching(/^Column month .* may be swapped/)]);
  expect((await shown({ ...dates, own: dates.file })).own.warnings).toEqual([]);
});

it('names a column in another unit, in a file with its own label column', async () => {
  writeFileSync(join(scratch, 'north.csv'), loans(1, 100));
  writeFileSync(join(scratch, 'west.csv'), loans(3, 100, inCents).replace('outcome', 'state'));
  const { own } = await shown({ file: 'north.csv', own: 'west.csv', ownLabel: 'state' }, scratch);
  expect(own.warnings).toEqual([expect.stringMatching(/^Column income/)]);
});

it("the guide's mapping makes the file of another ward fit", async () => {
  const root = join(import.meta.dirname, '../../..');
  const guide = readFileSync(join(root, 'docs/guides/own-data.md'), 'utf8').replaceAll('\\\n', '');
  const [, file = '', own = '', words = ''] = /murmur data (\S+) --own (\S+) --missing fill +(.*)/.exec(guide) ?? [];
  const flags = withMapping(new Command()).parse(words.split(/ +/), { from: 'user' }).opts();
  const found = await shown({ ...flags, file, own, missing: 'fill' }, root);
  expect(found.own).toMatchObject({ rows: 60, warnings: [expect.stringMatching(/^Missing cells .* in column pulse/)] });
  expect(found.validatorNode.data.mapping.columns).toContainEqual({ name: 'age', from: 'months', factor: '0.083333' });
});

it('--schema leaves the dialect to the ValidatorNode', async () => {
  const { validatorNode } = await shown({ file: dates.file, dialect: dates.dialect, schema: true });
  expect(validatorNode).toEqual({ data: { dialect: { dates: 'dayFirst' } } });
});

it.each([
  [{ ...dates, ownDialect: ['date=monthFirst'] }, 'cannot have date=monthFirst'],
  [{ ...dates, ownDialect: ['dates=us'] }, '--own-dialect dates'],
  [{ file: dates.file, ownLabel: 'y' }, 'a second file'],
])('refuses flags that would have no effect (%#)', async (flags, says) => {
  await expect(shown(flags)).rejects.toThrow(says);
});
