import { describe, expect, it } from 'vitest';
import { data } from '../../../../src/cli/commands/data.ts';
import { type InspectFlags, inspectFile } from '../../../../src/cli/train/inspect.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import { readTable } from '../../../../src/ml/data/index.ts';
import { severalLabelsIn } from '../../../../src/ml/data/several-labels.ts';
import { zip } from '../../ml/data/data-files.ts';
import { AGE, CHURN, type Columns, csv, homeWith } from './files.ts';

type Flags = Partial<InspectFlags>;

async function inspect(content: string | Uint8Array, { file = 'rows.csv', ...flags }: Flags = {}) {
  return inspectFile({ file, ...flags }, await homeWith({ [file]: content }));
}
const notesOf = async (content: string, flags?: Flags) => (await inspect(content, flags)).notes.join('\n');
const jsonl = (columns: Columns): string =>
  Array.from({ length: 60 }, (_, row) =>
    JSON.stringify(Object.fromEntries(Object.entries(columns).map(([name, cell]) => [name, cell(row)]))),
  ).join('\n');
const JSONL = { file: 'rows.jsonl' };
const text = (row: number) => `my parcel number ${row} has not arrived${' yet'.repeat(row % 3)}`;
const oneOf =
  <T>(...values: T[]) =>
  (row: number) =>
    values[row % values.length];

describe('a table that is learned from its texts', () => {
  const comments = { comment: text, amount: (row: number) => (row * 37) % 101, ...CHURN };

  it.each<[string, Flags, string]>([
    [csv(comments), {}, 'set --words to comment and choose a new --name.'],
    [csv(comments), { text: ['comment'] }, 'set --words to comment, leave out --text, and choose'],
    [csv(comments), { base: 'a/b' }, 'set --words to comment, leave out --base, and choose'],
    [csv({ reply: text, ...comments }), { text: ['comment'] }, 'set --words to comment,reply'],
    [jsonl(comments), { ...JSONL, text: ['comment'], label: 'churn' }, 'set --words to comment'],
  ])('names the other columns, with advice that works: %#', async (content, flags, advice) => {
    const notes = await notesOf(content, flags);
    expect(notes).toMatch(/Not used: (reply, )?amount, age\./);
    expect(notes).toContain(advice);
    const words = /--words to (\w+(,\w+)*)/.exec(notes)?.[1]?.split(',') ?? [];
    const followed = await inspect(content, { file: flags.file ?? 'rows.csv', words });
    expect(followed).toMatchObject({ kind: 'table', columns: [...words.toReversed(), 'amount', 'age'] });
  });

  it('does not advise learning from identifiers, or name what was left out on purpose', async () => {
    const content = csv({ id: (row) => row, text, label: oneOf('a', 'b') });
    expect(await notesOf(content)).toMatch(/Not used: id\.$/m);
    expect(await notesOf(content, { ignore: ['id'] })).not.toContain('Not used');
  });
});

describe('several labels in a cell', () => {
  const lists = [['app'], ['app', 'bill'], ['bill', 'app'], ['post', 'bill', 'app'], ['post']];

  it.each<(tags: string[]) => string>([
    (tags) => tags.join(';'),
    (tags) => tags.join('|'),
    (tags) => `"${tags.join(', ')}"`,
    (tags) => `"['${tags.join("', '")}']"`,
  ])('get a note in CSV: %#', async (cell) => {
    const notes = await notesOf(csv({ text, labels: oneOf(...lists.map(cell)) }));
    expect(notes).toMatch(/Rows have several labels, such as .*app.*bill.*column of yes and no/);
  });

  it.each([
    [['Smith, John', 'Smith, Mary', 'Jones, John', 'Jones, Mary']],
    [['Paris, France', 'Lyon, France', 'France']],
    [['N/A', 'N', 'A']],
    [['animal|dog', 'animal|cat', 'plant|oak', 'animal']],
    [['(0, 10]', '(10, 20]', '(20, 30]', '(30, 40]']],
    [["['a']", "['b']"]],
  ])('are not seen in %j', (classes) => expect(severalLabelsIn(classes)).toBeUndefined());

  it('are named for lists in JSON Lines', async () => {
    const advice = /several labels.*column of yes and no/;
    await expect(inspect(jsonl({ text, labels: oneOf(...lists) }), JSONL)).rejects.toThrow(advice);
    await expect(inspect(jsonl({ text, labels: oneOf<unknown>('a', ['a', 'b']) }), JSONL)).rejects.toThrow(advice);
    const pairs = jsonl({ text, labels: oneOf(['a', 'b'], ['b', 'c']) });
    await expect(inspect(pairs, { ...JSONL, label: 'labels' })).rejects.toThrow(advice);
    expect(await notesOf(pairs, JSONL)).toMatch(advice);
  });

  it('are named if they make too many classes', async () => {
    const content = csv({ text, labels: oneOf('a', 'b', 'a;b') });
    await expect(inspect(content, { classes: 2 })).rejects.toThrow('Rows have several labels');
  });

  it('can be learned as the advice says', async () => {
    const content = csv({ text, app: oneOf('yes', 'no'), bill: oneOf('yes', 'no', 'no') });
    expect(await inspect(content, { label: 'app', ignore: ['bill'] })).toMatchObject({
      classes: ['no', 'yes'],
      notes: [],
    });
  });
});

describe('a task that is guessed', () => {
  const table = (name: string, cell: (random: () => number) => unknown) => {
    const random = seeded(3);
    return csv({ a: () => random().toFixed(2), [name]: () => cell(random) }, 300);
  };
  const below = (random: () => number, count: number) => Math.floor(random() * count);
  const LAST = { label: 'last' };

  it('is in doubt for counts', async () => {
    const content = table('rings', (random) => 3 + below(random, 8) + below(random, 9));
    expect(await notesOf(content, LAST)).toMatch(/taken as classes.*set --task to regression/);
    expect(await inspect(content, { ...LAST, task: 'regression' })).toMatchObject({ task: 'regression', notes: [] });
    expect(await notesOf(content, { ...LAST, task: 'classification' })).not.toContain('--task');
  });

  it.each(['account', 'booked_to'])('is in doubt for codes in a column %s', async (name) => {
    const content = table(name, (random) => 4000 + 100 * below(random, 30));
    expect(await notesOf(content, LAST)).toContain('set --task to classification and --classes to 30.');
    expect((await inspect(content, { ...LAST, task: 'classification', classes: 30 })).classes).toHaveLength(30);
  });

  it.each<[string, (random: () => number) => unknown]>([
    ['digit', (random) => below(random, 10)],
    ['label', (random) => below(random, 12)],
    ['salePrice', (random) => 4000 + 100 * below(random, 30)],
    ['paid', (random) => 1000 + below(random, 9000)],
    ['height', (random) => 150 + below(random, 50)],
  ])('is not in doubt for %s', async (name, cell) => expect(await notesOf(table(name, cell), LAST)).toBe(''));
});

describe('a total', () => {
  const town = oneOf('Bern', 'Zug', 'Chur');
  const [area, price] = [(row: number) => 20 + ((row * 7) % 47), (row: number) => 100.5 + ((row * 13) % 59)];
  const rows = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => from + i);
  const records = (from: number, to: number) => rows(from, to).map((row) => `${town(row)},${area(row)},${price(row)}`);
  const sums = (from: number, to: number) =>
    [area, price].map((cell) => rows(from, to).reduce((sum, row) => sum + cell(row), 0)).join(',');
  const table = (...lines: (string | string[])[]) => ['town,area,price', ...lines.flat()].join('\n');
  const ALL = records(0, 40);

  it.each<[string, string, Flags, string]>([
    ['in the last row', table(ALL, `Total,${sums(0, 40)}`), {}, 'Row 42 has "Total"'],
    ['in the first row', table(`TOTAL:,${sums(0, 40)}`, ALL), {}, 'Row 2 has "TOTAL:"'],
    ['above a footnote', table(ALL, `Total,${sums(0, 40)}`, 'Source: survey,,'), {}, 'Row 42 has "Total"'],
    ['in another language', table(ALL, 'Итого,1,2'), {}, 'Row 42 has "Итого"'],
    ['in an ignored column', table(ALL, 'Summe,1,2', ALL), { ignore: ['town'] }, 'Row 42 has "Summe"'],
    ['without a word', table(ALL, `,${sums(0, 40)}`), {}, 'Row 42 has the sums of rows above'],
    ['that is dropped', table(ALL, 'Total,1,'), {}, 'Row 42 has "Total"'],
    [
      'of each section',
      table(records(0, 3), `North Total,${sums(0, 3)}`, records(3, 40), `South Total,${sums(3, 40)}`),
      {},
      '2 rows look like totals, but are read like any other row: 5, 43.',
    ],
  ])('gets one note %s', async (_, content, flags, note) => {
    const { notes } = await inspect(content, { label: 'price', ...flags });
    expect(notes.filter((one) => /total|sums up/.test(one))).toEqual([expect.stringContaining(note)]);
  });

  it('is not seen in a category', async () => {
    const content = csv({ rating: oneOf('Good', 'Average'), loss: oneOf('Total', 'Total loss'), ...CHURN });
    expect(await notesOf(content)).not.toMatch(/total|sums up/);
  });

  it('gets a note among texts, and from murmur data', async () => {
    const content = `${csv({ text, ...CHURN })}\nTotal: 60,,\n`;
    expect(await notesOf(content)).toContain('Row 62 has "Total: 60"');
    const io = await homeWith({ 'rows.csv': content });
    await data({ file: 'rows.csv', text: ['text'], missing: 'drop' }, io);
    expect(io.written.out()).toMatch(/Row 62 has "Total: 60".*Not used: age/s);
  });

  it('and a repeated header get a note in a table of which only a sample is read', async () => {
    const part = csv({ town, padding: () => 'x'.repeat(10_000), ...CHURN }, 450);
    const notes = await notesOf(`${part}\nTotal,,1,no\n${part}`, { ignore: ['padding', 'town'] });
    expect(notes).toMatch(/Row 452 has "Total".*A sample of.*Row 453 repeats the header/s);
  });
});

describe('a header in a table of words', () => {
  const part = csv({ text, label: oneOf('good', 'bad') }, 30);

  it.each([
    ['a class is called like its column', 'spam', 30],
    ['the files are very short', 'label', 2],
  ])('is left out of a new Model if %s', async (_, label, rowsInFile) => {
    const [header, ...rows] = csv({ text, [label]: oneOf('ham', 'spam') }).split('\n');
    const found = await inspect(rows.flatMap((row, i) => (i % rowsInFile === 0 ? [header, row] : row)).join('\n'));
    expect(found).toMatchObject({ rows: 60, data: { dialect: { header: 'present' } } });
    expect(found.classes).toHaveLength(2);
  });

  it.each([
    ['a value is called like its column', 'smoker,colour,fruit', 'smoker,red,apple\nno,blue,plum\nno,red,plum\n'],
    ['one column follows from the other', 'colour,fruit', 'red,apple\nblue,plum\n'],
  ])('that stands twice is no class if %s', async (_, header, rows) => {
    const content = `${header}\n${rows.repeat(4)}`.repeat(2);
    expect((await inspect(content, { keep: ['colour'] })).classes).toEqual(['apple', 'plum']);
    const classesWith = async (findGroups: boolean) => {
      const spec = { format: 'auto', split: { findGroups } } as const;
      return (await readTable(Buffer.from(content), 'rows.csv', spec)).schema?.classes;
    };
    expect(await classesWith(true)).toEqual(['apple', 'plum']);
    // The reading of a stored Model.
    expect(await classesWith(false)).toEqual(['apple', 'fruit', 'plum']);
  });

  it('is no class for murmur data either, and the Model says so', async () => {
    const io = await homeWith({
      'rows.csv': `soil,water,outcome\n${'clay,much,grows\nsand,little,wilts\n'.repeat(2)}`.repeat(2),
    });
    await data({ file: 'rows.csv' }, io);
    expect(io.written.out()).toMatch(/8 rows, 2 columns, 2 classes.*read as a header.*dialect:\s+header: present/s);
  });

  it.each(['label,text', 'text,label,', 'review,label', "'text','label'"])('gets a note as %s', async (header) => {
    const notes = await notesOf(`${part}\n${part.replace('text,label', header)}`, { label: 'label' });
    expect(notes).toMatch(/Row 32 \(.*\) looks like a further header/);
  });

  it('gets a note if it cannot be told from a record', async () => {
    const content = csv({ colour: oneOf('red', 'blue', 'green'), ripe: oneOf('ripe', 'raw') });
    const notes = await notesOf(content);
    expect(notes).toContain(
      'Row 1 (colour, ripe) is read as a record. If it is a header, set --dialect header=present.',
    );
    expect(await inspect(content, { dialect: ['header=present'], label: 'ripe' })).toMatchObject({
      rows: 60,
      notes: [],
    });
  });

  it('gets a note if it may be the first record', async () => {
    expect(await notesOf(part.replace('text,label', `${text(99)},rare`))).toContain('is read as a header');
  });
});

it('names constant columns, guessed categories and all empty columns', async () => {
  const empty = Object.fromEntries(Array.from({ length: 32 }, (_, i) => [`an empty column ${i}`, () => '']));
  const notes = await notesOf(csv({ year: () => 2024, doors: oneOf('2', '4', '3', '5+'), ...empty, ...AGE, ...CHURN }));
  expect(notes).toContain('the same value in all rows: year.');
  expect(notes).toContain('words among their numbers: doors.');
  expect(notes).toContain('an empty column 29 and 2 more.');
});

it('names the data files of an archive that their names keep from being used', async () => {
  const archive = zip({ 'rows.csv': csv(CHURN), 'notes.csv': csv(CHURN), 'more.json': '[]', 'README.txt': 'Rows' });
  expect((await inspect(archive, { file: 'rows.zip' })).notes[0]).toContain('Not used: notes.csv, more.json.');
});

it('escapes the names of unused columns', async () => {
  const io = await homeWith({ 'rows.jsonl': jsonl({ text, 'a\u001b[2J': oneOf(1, 2), label: oneOf('a', 'b') }) });
  await data({ file: 'rows.jsonl', text: ['text'] }, io);
  expect(io.written.out()).toContain('Not used: a\\u001b[2J.');
});

describe('a header below merged cells', () => {
  const rows = csv({
    ...AGE,
    a: (row) => row % 7,
    b: (row) => row % 11,
    c: (row) => row % 13,
    y: oneOf('better', 'worse'),
  });
  const below = (header: string): Buffer => Buffer.from(rows.replace(/.*/, header));
  const file = below('age,Baseline,,Month 6,\n,BP,weight,BP,outcome');
  const namesIn = async (spec: object) =>
    (await readTable(file, 'rows.csv', { format: 'auto', ...spec })).schema?.columns.map(({ name }) => name);

  it.each([{}, { label: 'outcome' }])(
    'is found with %j, although names repeat, are short, or stand above',
    async (flags) => {
      expect(await inspect(file, flags)).toMatchObject({
        rows: 60,
        columns: ['age', 'BP', 'weight', 'BP.1'],
        data: { label: 'outcome' },
      });
    },
  );

  it('is found in a later file of that Model', async () => {
    const { schema } = await readTable(file, 'rows.csv', { format: 'auto', label: 'outcome' });
    expect(await namesIn({ schema })).toEqual(['age', 'BP', 'weight', 'BP.1']);
  });

  it('stays a row of units for a Model that has read it so', async () => {
    expect(await namesIn({ label: '5' })).toEqual(['age', 'Baseline', undefined, 'Month 6']);
  });
});

it('stops at columns that have values only in rows without a label, until they are ignored', async () => {
  const isVisit = (row: number): boolean => row % 3 > 0;
  const content = csv({
    age: (row) => (isVisit(row) ? '' : 40 + row),
    pulse: (row) => (isVisit(row) ? 60 + (row % 17) : ''),
    label: (row) => (isVisit(row) ? row % 2 : ''),
  });
  await expect(inspect(content)).rejects.toThrow(/empty in every row with a label: age\..* --ignore/);
  expect((await inspect(content, { ignore: ['age'] })).columns).toEqual(['pulse']);
});

it.each([
  ['<stata_dta><header><release>118</release>\0', 'a Stata file.*read_stata'],
  ['r\x02\x01\0\x03\0', 'a Stata file.*read_stata'],
  [`${'\0'.repeat(12)}\xc2\xea\x81\x60\xb3\x14\x11\xcf`, 'a SAS file.*read_sas'],
  [
    'HEADER RECORD*******LIBRARY HEADER RECORD!!!!!!!000000000000000000000000000000  ',
    'a SAS transport file.*read_sas',
  ],
])('says how to convert a file that starts with %j', async (start, advice) => {
  await expect(inspect(Buffer.from(start.repeat(20), 'latin1'))).rejects.toThrow(new RegExp(advice));
});
