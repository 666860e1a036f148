import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { Model } from '../../../../src/api/index.ts';
import { checkOwnFile, ownFileOf, suggestSpec } from '../../../../src/cli/network/own-table.ts';
import { specToContinue } from '../../../../src/cli/train/earlier-model.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import { webp } from '../../ml/data/images/webp-files.ts';
import { type Columns, csv, homeWith, train } from './files.ts';

const random = seeded(5);
const draws = Array.from({ length: 1000 }, random);
/** A number that depends only on the value and the column. */
const traitOf = (value: number, column: number): number => Math.round(100 * draws[100 * column + value]!);
const noise = (): string => (10 * random()).toFixed(2);
const day = (row: number): string => new Date(row * 86_400_000).toISOString().slice(0, 10);
const wave = (row: number): string => (50 * Math.sin(row / 20) + 10 * random()).toFixed(2);

const owner = (row: number): number => row % 40;
const ofOwner = { y: (row: number) => traitOf(owner(row), 0) + Number(noise()) };
const traits: Columns = { built: (row) => 1900 + traitOf(owner(row), 1), power: (row) => traitOf(owner(row), 2) };
const MACHINES: Columns = { machine: (row) => `M${owner(row)}`, ...traits, heat: noise, ...ofOwner };
const PRICES: Columns = { day, volume: noise, y: wave };

async function dryRun(files: Readonly<Record<string, Columns>>, ...words: string[]) {
  const home = await homeWith(Object.fromEntries(Object.entries(files).map(([name, one]) => [name, csv(one, 240)])));
  const { out, err, code } = await train(home, ...words, '--label', 'y', '--dry-run');
  return { code, out, err: err.replaceAll(/\s+/g, ' '), data: code === 0 ? parse(out).spec.data : undefined };
}
const onRows = (columns: Columns, ...words: string[]) => dryRun({ 'rows.csv': columns }, 'rows.csv', ...words);

describe('the flags for held-out rows', () => {
  it('leave a group out of the features, unless it is kept', async () => {
    const { data } = await onRows(MACHINES, '--group', 'machine');
    expect(data).toMatchObject({ ignore: ['machine'], split: { group: 'machine' } });
    expect((await onRows(MACHINES, '--group', 'machine', '--keep', 'machine')).data.ignore).toBeUndefined();
  });

  it('send a test file with the other, and say how to send both again', async () => {
    const { data, out } = await dryRun({ 'a.csv': PRICES, 'b.csv': PRICES }, 'a.csv', '--test-file', 'b.csv');
    expect(data.split).toEqual({ given: true });
    expect(out).toContain('murmur train a.csv --test-file b.csv --name a');
  });

  it('are not needed for a folder that has its sets', async () => {
    const files = { 'set/train.csv': PRICES, 'set/test.csv': PRICES };
    expect((await dryRun(files, 'set')).data.split).toEqual({ given: true });
    expect((await dryRun(files, 'set', '--no-given-sets')).data.split?.given).toBeUndefined();
  });

  it('say why a test file without labels is not used', async () => {
    const { data, err } = await dryRun({ 'set/train.csv': PRICES, 'set/test.csv': { day, volume: noise } }, 'set');
    expect(data.split?.given).toBeUndefined();
    expect(err).toContain('The test files cannot be used, so rows of the others are held out');
  });

  it.each([
    [['--group', 'machin'], 'Set --group to one of them'],
    [['--group', 'y'], 'Column y has the labels'],
    [['--time', 'machine'], 'set --time to another column'],
    [['--group', 'machine', '--time', 'built'], 'cannot be used with'],
  ])('refuse %j', async (words, message) => {
    expect((await onRows(MACHINES, ...words)).err).toContain(message);
  });

  it('cannot change how an existing Model is split', async () => {
    const model = Model.parse(parse((await onRows(PRICES, '--time', 'day')).out));
    expect(specToContinue(model, { file: 'new.csv' }).data.split.time).toBe('day');
    expect(() => specToContinue(model, { file: 'new.csv', group: 'day' })).toThrow('holds out the newest rows by day');
  });
});

it('an existing Model goes on with --words if it has these columns among its words', async () => {
  const model = Model.parse(parse((await onRows(PRICES, '--time', 'day')).out));
  const worded = Model.parse({
    ...model,
    spec: { ...model.spec, data: { ...model.spec.data, words: ['Title', 'body'] } },
  });
  expect(specToContinue(worded, { file: 'new.csv', words: ['title'] }).data.words).toEqual(['Title', 'body']);
  expect(() => specToContinue(worded, { file: 'new.csv', words: ['remark'] })).toThrow('has --words Title,body');
});

describe('given sets', () => {
  const LABELLED: Columns = { heat: noise, volume: noise, y: (row) => row % 2 };
  const FEW_INPUTS: Columns = { shade: (row) => 'xyz'[row % 3], size: (row) => 'sm'[row % 2], y: noise };
  const FALLBACK = 'The test files cannot be used, so rows of the others are held out: ';

  async function onSets(training: string, test: string, ...words: string[]) {
    const home = await homeWith({ 'set/train.csv': training, 'set/test.csv': test });
    const { out, err, code } = await train(home, ...(words.length > 0 ? words : ['set']), '--label', 'y', '--dry-run');
    return { code, err: err.replaceAll(/\s+/g, ' '), split: code === 0 ? parse(out).spec.data.split : undefined };
  }
  const WITH_FLAG = ['set/train.csv', '--test-file', 'set/test.csv'];

  it.each<[string, Columns, Columns]>([
    ['The test files have no usable row with a label.', LABELLED, { y: () => '' }],
    ['The test rows have only labels that no training row has: -1.', LABELLED, { y: () => -1 }],
    ['The test rows have only labels that no training row has: -1.', { ...LABELLED, y: noise }, { y: () => -1 }],
    ['60 of 60 training rows have the input of a test or validation row', FEW_INPUTS, {}],
  ])('are not guessed, and are refused with the flag: %s', async (why, columns, ofTest) => {
    const files = [csv(columns), csv({ ...columns, ...ofTest }, 20)] as const;
    expect(await onSets(...files)).toMatchObject({
      split: undefined,
      err: expect.stringContaining(FALLBACK + why),
    });
    expect(await onSets(...files, ...WITH_FLAG)).toMatchObject({ code: 1, err: expect.stringContaining(why) });
  });

  it('take most training rows only if the flag asks for them', async () => {
    const files = [csv(FEW_INPUTS), csv(FEW_INPUTS, 4)] as const;
    expect((await onSets(...files)).err).toContain(`${FALLBACK}40 of 60 training rows`);
    expect((await onSets(...files, ...WITH_FLAG)).split).toEqual({ given: true });
  });

  it('name a class that only test rows have', async () => {
    const { err, split } = await onSets(csv(LABELLED), csv({ ...LABELLED, y: (row) => row % 3 }));
    expect(split).toEqual({ given: true });
    expect(err).toContain('These classes have no training rows, so they cannot be learned: 2.');
  });

  it.each([[[]], [['--format', 'images']]])(
    'are not seen in the tables of labels beside images, with %j',
    async (words) => {
      const images = Array.from({ length: 12 }, (_, at) => [`set/photos/${at}.webp`, webp('lossless')]);
      const labels = csv({ file: (row) => `photos/${row}.webp`, label: (row) => row % 2 }, 12);
      const home = await homeWith({
        ...Object.fromEntries(images),
        'set/train.csv': labels,
        'set/test.csv': 'file\nphotos/12.webp',
      });
      const { code, err } = await train(home, 'set', ...words, '--dry-run');
      expect({ code, err }).toEqual({ code: 0, err: expect.not.stringContaining(FALLBACK) });
    },
  );

  it('are used if a small test file follows a table of which only a sample is checked', async () => {
    const long = { ...LABELLED, remark: () => 'x'.repeat(40_000) };
    const { err, split } = await onSets(csv(long, 450), csv(long, 1), 'set', '--ignore', 'remark');
    expect([split, err.includes('A sample of')]).toEqual([{ given: true }, true]);
  });
});

describe('the Model of an invitation', () => {
  const flags = { file: 'set', label: 'y' };

  it('says nothing of given sets', async () => {
    const io = await homeWith({ 'set/train.csv': csv(PRICES), 'set/test.csv': csv(PRICES) });
    await suggestSpec(flags, io);
    expect(io.written.err()).not.toContain('as given');
  });

  it.each<[string, string, Columns]>([
    ['group', 'machine', MACHINES],
    ['time', 'day', PRICES],
  ])('leaves the %s to each site, unless a flag names it', async (field, column, columns) => {
    const io = await homeWith({ 'set/rows.csv': csv(columns, 240) });
    const { data, ...others } = await suggestSpec(flags, io);
    expect(data.split).toBeUndefined();
    expect(JSON.stringify(data)).not.toContain('machine');
    const found = { ...others, data: { ...data, split: { findGroups: true } } };
    await checkOwnFile({ name: 'rows', uid: 'uid', spec: found }, ownFileOf(flags), io);
    expect(io.written.err()).toMatch(new RegExp(`Your site holds out .* ${column}\\.`));
    const spec = await suggestSpec({ ...flags, [field]: column }, io);
    expect(spec.data.split).toEqual({ [field]: column });
    expect(JSON.stringify(spec)).not.toContain('M12');
    await checkOwnFile({ name: 'rows', uid: 'uid', spec }, ownFileOf(flags), io);
  });
});

describe('rows that belong together', () => {
  it.each<[object, Columns]>([
    [{ ignore: ['machine'], split: { group: 'machine' } }, MACHINES],
    [
      { ignore: ['subject_no'], split: { group: 'subject_no' } },
      { subject_no: owner, heat: noise, ...ofOwner },
    ],
    [
      { ignore: ['turbine'], split: { group: 'turbine' } },
      { turbine: (row) => `T${owner(row)}`, ...traits, ...ofOwner },
    ],
    [{ split: { time: 'day' } }, PRICES],
    [
      { split: { time: 'day' } },
      { day: (row) => day((row * 7) % 240), y: (row) => (((row * 7) % 240) % 60 < 30 ? 'up' : 'down') },
    ],
  ])('give the Model %j without a flag', async (fields, columns) => {
    expect((await onRows(columns)).data).toMatchObject(fields);
  });

  it('are found in a column that is ignored', async () => {
    expect((await onRows(MACHINES, '--ignore', 'machine')).data).toMatchObject({ split: { group: 'machine' } });
  });

  it('are held out one by one with --no-find-groups, or with the --keep that the note advises', async () => {
    expect((await onRows(MACHINES, '--no-find-groups')).data.split.findGroups).toBe(false);
    expect((await onRows(MACHINES)).err).toContain('add them to --keep');
    const { data } = await onRows(MACHINES, '--keep', 'machine');
    expect([data.keep, data.ignore, data.split?.group]).toEqual([['machine'], undefined, undefined]);
  });

  it('get a note if only their order shows it', async () => {
    expect((await onRows({ volume: noise, y: wave })).err).toContain('Neighbouring rows have similar labels');
  });

  it.each<[string, Columns]>([
    [
      'a category that decides the label',
      { shade: (row) => `s${row % 20}x`, heat: noise, y: (row) => traitOf(row % 20, 0) + Number(noise()) },
    ],
    ['countries with their properties', { country: (row) => `C${owner(row)}`, ...traits, ...ofOwner }],
    ['an age', { patient_age: owner, power: (row) => owner(row) ** 2, y: (row) => owner(row) + Number(noise()) }],
    ['machines whose rows have nothing in common', { machine: (row) => `c${owner(row)}`, heat: noise, y: noise }],
    ['dates that say nothing', { day, heat: noise, y: noise }],
    [
      'a file that is sorted by class',
      { day: (row) => day(row % 30), heat: noise, y: (row) => (row < 120 ? 'a' : 'b') },
    ],
    ['a file that is sorted by a feature', { size: (row) => 30.5 + row, y: (row) => row / 4 + 30 * random() }],
  ])('are not seen in %s', async (_, columns) => {
    const { data, err } = await onRows(columns);
    expect([data.split?.group, data.split?.time, /--group|close in/.test(err)]).toEqual([undefined, undefined, false]);
  });

  it.each([
    [2, 'need at least 3 different groups'],
    [6, 'There are only 6 groups'],
    [30, 'the others stay unused'],
  ])('speak of only %i groups', async (groups, message) => {
    expect((await onRows({ ...MACHINES, machine: (row) => row % groups }, '--group', 'machine')).err).toContain(
      message,
    );
  });
});
