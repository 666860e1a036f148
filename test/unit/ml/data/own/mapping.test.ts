import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type OwnReading, requiredAfter, TrainingSpec } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/index.ts';
import {
  asOwn,
  checkRowCount,
  DEFAULT_DATA_LIMITS,
  inspectData,
  misfitsOf,
  newCategories,
  prepareData,
  readConversations,
  readRawExamples,
  safe,
  tableSpecOf,
} from '../../../../../src/ml/data/index.ts';
import { contentOf } from '../../../../../src/validator/learn/data/own/own-files.ts';
import { flagsIn, typed } from '../../../cli/mapping-words.ts';
import { npy, zip } from '../data-files.ts';
import { scratch, shown } from '../read-data.ts';

const context = { limits: DEFAULT_DATA_LIMITS, scratch };
const DATA = {
  partition: 'own',
  label: 'ill',
  missing: 'fill',
  columnEncoding: 'extended',
  schema: {
    classes: ['no', 'yes'],
    columns: [
      { name: 'sex', categories: ['female', 'male'] },
      { name: 'pain', categories: ['1', '2', '3'] },
      { name: 'weight', offset: '78', factor: '0.05' },
      { name: 'chol', offset: '220', factor: '0.025' },
    ],
  },
};

type Row = Record<string, string | number>;

function patients(length: number, seed = 1): readonly Row[] {
  const random = seeded(seed);
  const near = (mean: number, deviation: number) =>
    Math.round(mean + 2 * deviation * (random() + random() + random() - 1.5));
  return Array.from({ length }, (_, row) => ({
    sex: row % 2 === 0 ? 'male' : 'female',
    pain: 1 + (row % 3),
    weight: near(78, 19),
    chol: near(220, 40),
    ill: row % 5 < 2 ? 'yes' : 'no',
  }));
}

const lines = (rows: readonly Row[], separator = ',') =>
  rows.map((row) => `${Object.values(row).join(separator)}\n`).join('');
const csv = (rows: readonly Row[], separator = ',') =>
  `${Object.keys(rows[0]!).join(separator)}\n${lines(rows, separator)}`;

async function read(file: string | Uint8Array, ownReading: OwnReading = {}, data: object = {}, task?: string) {
  const spec = TrainingSpec.parse({ task, data: { ...DATA, ...data } });
  const { shared: own } = await prepareData(
    { model: { spec }, data: Buffer.from(file), dataName: 'f', ownReading },
    context,
  );
  const misfits = misfitsOf({
    own,
    schema: spec.data.schema,
    hasQuantities: true,
    isRegression: task === 'regression',
  });
  return {
    table: { ...shown(own), schema: own.schema, keys: own.keys, groups: own.splitBy },
    misfits,
    notes: own.notes,
  };
}
const mapped = (file: string | Uint8Array, flags: string, data?: object, task?: string) =>
  read(file, { mapping: typed(flags) }, data, task);

const QUIRKS: readonly (readonly [flags: string, change: (row: Row, at: number) => Row])[] = [
  [
    '--map sex:M,man=male --map sex:F=female',
    (row, at) => ({ ...row, sex: row.sex === 'female' ? 'F' : ['M', 'man', 'm'][at % 3]! }),
  ],
  ['--map ill:1,2,3=yes --map ill:0=no', (row, at) => ({ ...row, ill: row.ill === 'no' ? '0.0' : 1 + (at % 3) })],
  [
    '--factor weight=0.1 --unknown weight=-10',
    (row) => ({ ...row, weight: row.weight === '' ? '-10.0' : 10 * Number(row.weight) }),
  ],
  ['', (row) => ({ ...row, pain: `${row.pain}.0` })],
  ['--absent chol', ({ chol: _, ...row }) => row],
  ["--rename 'Geschlecht \\= m\\:w=sex'", ({ sex, ...row }) => ({ 'Geschlecht = m:w': sex!, ...row })],
];
const FORMS: Readonly<Record<string, (rows: readonly Row[]) => string | Uint8Array>> = {
  csv,
  titled: (rows) => `Export\n\n${csv(rows)}\n${csv(rows).split('\n')[0]}\n`,
  semicolons: (rows) => csv(rows, ';').replaceAll('.', ','),
  json: (rows) => rows.map((row) => JSON.stringify(row)).join('\n'),
  parts: (rows) => zip({ 'part-0.csv': csv(rows.slice(0, 5)), 'part-1.csv': csv(rows.slice(5)) }),
  headless: lines,
};

it('a file with a mapping gives the rows of the file that needs none', async () => {
  const cases = [fc.nat(), fc.subarray([...QUIRKS], { minLength: 1 }), fc.constantFrom(...Object.keys(FORMS))] as const;
  await fc.assert(
    fc.asyncProperty(...cases, async (seed, quirks, form) => {
      const isAbsent = quirks.includes(QUIRKS[4]!);
      const clean = patients(12, seed).map((row, at) => ({
        ...row,
        ...(at === 3 && { weight: '' }),
        ...(isAbsent && { chol: '' }),
      }));
      const rows = quirks.reduce<readonly Row[]>((all, [, change]) => all.map(change), clean);
      const mapping = {
        ...typed(quirks.map(([flags]) => flags).join(' ')),
        ...(form === 'headless' && { header: Object.keys(rows[0]!) }),
      };
      expect((await read(FORMS[form]!(rows), { mapping })).table).toEqual((await read(csv(clean))).table);
    }),
    { numRuns: 30 },
  );
});

describe('the advice', () => {
  const CLEAN = patients(200);
  const all = (change: (row: Row, at: number) => Row) => csv(CLEAN.map(change));
  const letters = all((row) => ({ ...row, sex: String(row.sex)[0]!.toUpperCase() }));
  const same = (row: Row) => row;
  const withoutChol = (row: Row) => ({ ...row, chol: '' });
  const someWithout = (row: Row, at: number) => (at % 4 ? row : withoutChol(row));

  it.each<[string, string, string, (row: Row, at: number) => Row, object?]>([
    ['letters', letters, '--map sex:M=male --map sex:F=female', same],
    ['refused letters', letters, '--map sex:M=male --map sex:F=female', same, { missing: 'refuse' }],
    ['digits', all((row) => ({ ...row, ill: Number(row.ill === 'yes') })), '--map ill:1=yes --map ill:0=no', same],
    [
      'another name',
      all(({ chol, ...row }, id) => ({ id, Cholesterol: chol!, ...row })),
      '--rename Cholesterol=chol',
      same,
    ],
    ['an invisible joiner', csv(CLEAN).replace('chol', 'ch\u200col'), "--rename 'ch\\u200col=chol'", same],
    ['another label', csv(CLEAN).replace('ill', 'isIll'), '--rename isIll=ill', same],
    ['no column', all(({ chol: _, ...row }) => row), '--absent chol', withoutChol],
    ['empty cells', all(withoutChol), '--absent chol', withoutChol],
    ['zeros', all((row) => ({ ...row, weight: 0 })), '--unknown weight=0', (row) => ({ ...row, weight: '' })],
    ['some zeros', all((row, at) => (at % 4 ? row : { ...row, chol: 0 })), '--unknown chol=0', someWithout],
    ['a code', all((row, at) => (at % 4 ? row : { ...row, chol: -999 })), '--unknown chol=-999', someWithout],
    ['grams', all((row) => ({ ...row, weight: 1000 * Number(row.weight) })), '--factor weight=0.001', same],
  ])('for a file with %s makes it fit', async (_, file, expected, change, data) => {
    const flags: string[] = [];
    for (let tries = 0; tries < 3; tries++) {
      const said = await mapped(file, flags.join(' '), data).then(({ misfits }) => misfits.join(' '), String);
      flags.push(...flagsIn(said).filter((flag) => !(said.includes('--rename') && flag.startsWith('--absent'))));
    }
    const found = await mapped(file, flags.join(' '), data);
    expect([flags.join(' '), found.misfits]).toEqual([expected, []]);
    expect(found.table).toEqual((await read(all(change), {}, data)).table);
  });

  it('names a known conversion, also in place of a wrong factor', async () => {
    const file = all((row) => ({ ...row, chol: (Number(row.chol) / 38.67).toFixed(2) }));
    for (const flags of ['', '--factor chol=1000'])
      expect(flagsIn((await mapped(file, flags)).misfits.join())).toEqual(['--factor chol=38.67']);
  });

  it.each([
    ['weight', 'id'],
    ['weight', 'height'],
    ['weight', 'w'],
    ['chol', 'chol2'],
    ['ill', 'sick'],
  ])('lists the columns without choosing, if the file lacks %s and has %s', async (name, other) => {
    await expect(read(csv(CLEAN).replace(name, other))).rejects.toThrow(
      `use --rename NAME=${name}, where NAME is one of ${other}.`,
    );
  });

  it('chooses none of two related names', async () => {
    const file = all(({ chol, ...row }) => ({ chol_hdl: chol!, total_chol: chol!, ...row }));
    await expect(read(file)).rejects.toThrow('where NAME is one of chol_hdl, total_chol.');
  });

  it('ends the warning about a category that the Model lacks', async () => {
    const file = all((row, at) => (at % 5 ? row : { ...row, sex: 'diverse' }));
    const flags = flagsIn((await read(file)).misfits.join()).filter((flag) => !flag.includes('NAME'));
    expect(flags).toEqual(['--unknown sex=diverse']);
    const { table } = await read(file.replaceAll('diverse', ''));
    expect(await mapped(file, flags.join(' '))).toMatchObject({ table, misfits: [] });
  });

  it('guesses no class from a grade', async () => {
    await expect(read(all((row) => ({ ...row, ill: 4 })))).rejects.toThrow(
      '--map ill:4=NAME, where NAME is one of no, yes.',
    );
  });
});

describe('a mapping', () => {
  const ROWS = patients(20);
  const FILE = csv(ROWS);
  const HEADER = '--header sex,pain,weight,chol,ill';

  it.each<[string, string | Uint8Array, string, object?]>([
    [HEADER, FILE, 'but f has a header'],
    ['--header a,b', lines(ROWS), 'f has 5 columns, but --header has 2 names'],
    [`${HEADER},more`, lines(ROWS), 'f has 5 columns, but --header has 6 names'],
    ['--factor weight=2', lines(ROWS), 'has no header. Give their names with --header'],
    ['', lines(ROWS), 'needs the column "ill". Add a header, or name all columns with --header'],
    ['--factor wieght=2', FILE, 'names the column "wieght", but f has only sex, '],
    ['--rename chol=weight', FILE, 'use --rename weight=weight_unused'],
    ['--factor sex=2', FILE, 'has no numbers in that column'],
    ['--absent chol', FILE, 'has values in that column. To read them, use --rename chol=chol'],
    [
      '--absent chol',
      FILE.replace('chol', 'x'),
      '--absent chol, but the Model allows no missing cells',
      { missing: 'drop' },
    ],
    ['--factor weight=2', npy([2, 2], [1, 2, 3, 4]), 'is for tables'],
  ])('with %s is refused if it does not fit (%#)', async (flags, file, says, data) => {
    await expect(mapped(file, flags, data)).rejects.toThrow(says);
  });

  it('takes no record for a header because of a text that it maps', async () => {
    const first = (weight: string) => ROWS.with(0, { ...ROWS[0], sex: 'x', weight, ill: 'y' });
    const flags = '--map sex:x=male --map ill:y=yes';
    expect((await mapped(lines(first('unk')), `${HEADER} ${flags} --unknown weight=unk`)).table).toEqual(
      (await mapped(csv(first('')), flags)).table,
    );
  });

  it('is not needed for the category 3.0', async () => {
    expect((await read(csv(ROWS.map((row) => ({ ...row, pain: `${row.pain}.0` }))))).table).toEqual(
      (await read(FILE)).table,
    );
  });

  it('notes the flags that match no cell', async () => {
    const { notes } = await mapped(FILE, '--map sex:M=male --map ill:yes,maybe=yes --unknown chol=0');
    expect(notes).toEqual(['No cell matches --unknown chol=0.', 'No cell matches --map sex:M=male.']);
  });

  it("does not multiply the Model's own code for missing cells", async () => {
    const withCode = (weight: number | string) => csv(ROWS.map((row) => ({ ...row, weight })));
    const data = { missingValues: ['-9'] };
    expect((await mapped(withCode(-9), '--factor weight=2', data)).table).toEqual(
      (await read(withCode(''), {}, data)).table,
    );
  });

  it("knows the label by the Model's name, also with another label column", async () => {
    const mapping = typed('--map ill:yes=no --map ill:no=yes');
    const { table } = await read(FILE.replace('ill', 'well'), { label: 'well', mapping });
    expect(table.labels).toEqual(ROWS.map(({ ill }) => Number(ill === 'no')));
  });

  it('leaves the label last, although a column is absent', async () => {
    const { table } = await mapped(csv(ROWS.map(({ chol: _, ...row }) => row)), '--absent chol', { label: 'last' });
    expect(table.labels).toEqual(ROWS.map(({ ill }) => Number(ill === 'yes')));
  });

  it('converts the label of a regression, and renames the groups', async () => {
    const data = {
      label: 'cost',
      split: { group: 'ward' },
      schema: { columns: DATA.schema.columns, target: { offset: '9', factor: '0.2' } },
    };
    const file = (cents: number) => csv(ROWS.map((row, at) => ({ ...row, ward: at % 4, cost: at * cents })));
    const { table } = await mapped(
      file(100).replace('ward', 'unit'),
      '--factor cost=0.01 --rename unit=ward',
      data,
      'regression',
    );
    expect(table).toEqual((await read(file(1), {}, data, 'regression')).table);
  });

  it('applies to the own file beside a reference file, and not to that', async () => {
    const spec = TrainingSpec.parse({ data: { source: { configMap: { name: 'shared' } }, partition: 'own' } });
    const files = { data: Buffer.from(FILE), ownData: Buffer.from(FILE.replaceAll('female', 'F').replace('ill', 'y')) };
    const ownReading = { mapping: typed('--map sex:F=female --rename y=ill') };
    const { shared, own } = await prepareData({ model: { spec }, ...files, ownReading }, context);
    expect(shown(own!)).toEqual(shown(shared));
  });

  it('applies to labelled texts', async () => {
    const data = { partition: 'own', text: ['body'], label: 'team', schema: { classes: ['a', 'b'] } };
    const spec = TrainingSpec.parse({ architecture: { pretrained: { hub: 'tiny/model' } }, data });
    const file = Buffer.from('{"note": "hello", "team": 2}\n{"note": "good day", "team": 1}\n');
    const ownReading = { mapping: typed('--rename note=body --map team:1=a --map team:2=b') };
    const { shared } = await readRawExamples({ model: { spec }, data: file, ownReading }, context);
    expect([[...shared.labels], await shared.read(1)]).toEqual([[1, 0], 'good day']);
    shared.close();
  });

  it('applies before there is a schema, where 3.0 and 3 are one category', async () => {
    const file = Buffer.from(
      lines(ROWS.map((row, at) => ({ ...row, pain: at < 9 ? `${row.pain}.0` : row.pain!, ill: at % 4 }))),
    );
    const mapping = typed(`${HEADER} --map ill:0=well --map ill:1,2,3=ill`);
    const found = await inspectData(file, 'f', { spec: { format: 'auto', categories: ['pain'], mapping } }, context);
    expect(found).toMatchObject({ classes: ['ill', 'well'], columns: ['sex', 'pain', 'weight', 'chol'], shape: [7] });
  });

  it('adds no category that is another spelling', async () => {
    const file = Buffer.from(
      csv(patients(60).map((row) => ({ ...row, pain: `${row.pain}.0` }))).replaceAll('female', 'F'),
    );
    const spec = tableSpecOf(TrainingSpec.parse({ data: DATA }).data, undefined);
    const added = (flags: string) => newCategories(file, 'f', asOwn(spec, { mapping: typed(flags) }), context);
    expect([(await added('')).flat(), (await added('--map sex:F=female')).flat()]).toEqual([['F'], []]);
  });

  it('makes new data of the same file', () => {
    const contents = ['', '--factor a=2', '--factor a=3'].map((flags) =>
      contentOf({ data: Buffer.from(FILE), ownReading: { mapping: typed(flags) } }, ''),
    );
    expect(new Set(contents).size).toBe(3);
  });

  it('is refused by name in release 0.5.0, like data.minRows', () => {
    const ownFiles = [{ node: 'a', cid: 'c', mapping: { header: ['a'] } }];
    expect(requiredAfter('0.5.0', { data: { ownFiles, minRows: 9 } })).toEqual([
      'data.ownFiles.0.mapping',
      'data.ownFiles.0.mapping.header',
      'data.minRows',
    ]);
  });
});

describe('data.minRows', () => {
  const says = 'data.minRows is 20, but only 19 rows of f can be used.';
  const own = { format: 'auto', own: {}, minRows: 20 } as const;

  it('counts the rows that can be used', async () => {
    const rows = patients(20);
    expect((await read(csv(rows), {}, { minRows: 20 })).table.rows).toBe(20);
    await expect(read(csv(rows.with(0, { ...rows[0], ill: '' })), {}, { minRows: 20 })).rejects.toThrow(says);
  });

  it('can be checked without the reference file', async () => {
    await checkRowCount(Buffer.from(csv(patients(20))), 'f', own, context);
    await expect(checkRowCount(Buffer.from(csv(patients(19))), 'f', own, context)).rejects.toThrow(says);
  });

  it('holds for conversations', async () => {
    const file = Buffer.from('{"text": "Hello"}\n'.repeat(19));
    await expect(Array.fromAsync(readConversations(file, safe`f`, own, context))).rejects.toThrow(says);
  });

  it('requires own data', () => {
    expect(() => TrainingSpec.parse({ data: { source: { builtin: 'digits' }, minRows: 20 } })).toThrow(
      'data.minRows requires',
    );
  });
});
