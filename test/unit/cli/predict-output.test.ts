import { Writable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import type { Io } from '../../../src/cli/io.ts';
import { PredictionPrinter, type PrinterOptions } from '../../../src/cli/predict/printer.ts';
import { csvText } from '../../../src/cli/render/csv.ts';
import { openInput } from '../../../src/client/predict/input-file.ts';
import { predictFile } from '../../../src/client/predict/predict.ts';
import { decide, readThreshold, thresholdAmong } from '../../../src/client/predict/threshold.ts';
import type { TableSchema } from '../../../src/ml/data/index.ts';
import { fixture } from '../ml/data/typed/fixtures.ts';
import { fakeIo } from './fake-io.ts';
import { MockValidators, type MockVersion } from './mock-validators.ts';

interface Given extends Omit<PrinterOptions, 'model'> {
  readonly keep?: readonly string[] | 'all';
  readonly io?: Partial<Io>;
  readonly allowUnknown?: boolean;
}

async function printed(fleet: MockValidators, file: string | Uint8Array, { keep, io: own, ...options }: Given = {}) {
  const io = fakeIo({ readBytes: async () => Buffer.from(file), ...own });
  const printer = new PredictionPrinter({ model: 'm', output: 'csv', ...options }, io);
  const question = {
    ...fleet,
    input: await openInput('-', io),
    keep: keep && { columns: keep, flag: '--keep' },
    options,
    apiKey: undefined,
    signal: io.signal,
  };
  let error: unknown;
  try {
    await printer.end((await predictFile(fleet.pods, question, printer)).last);
  } catch (thrown) {
    error = thrown;
    printer.abandon();
  }
  printer.close();
  return { out: io.written.out(), err: io.written.err(), error: (error as Error | undefined)?.message };
}

const schema: TableSchema = {
  columns: [
    { name: 'amount', kind: 'number', fill: 12.5 },
    { name: 'collateral', kind: 'category', categories: ['car', 'house'], fill: 'car' },
  ],
  label: 'class',
  classes: ['fraud', 'ok'],
};
const loans = (spec = {}, own = schema) =>
  new MockValidators({ 1: { described: { schema: own, columns: 3 }, predict: () => [0.25, 0.75] } }, spec);

describe('kept columns', () => {
  const file = 'id;amount;collateral;class\n007;1,5;car;=1+1\n"a\nb";-2,5;house;ok\n';

  it('are copied as the text they are, and are no longer called left out', async () => {
    const { out, err } = await printed(loans(), file, { keep: ['ID'] });
    expect(out).toBe(
      'row,id,class,probability,probability_fraud,probability_ok\n2,007,ok,0.75,0.25,0.75\n3,"a\nb",ok,0.75,0.25,0.75\n',
    );
    expect(err).not.toContain('left out');
  });

  it('do not take the name of a column of the output, and run no formula', async () => {
    const { out } = await printed(loans(), file, { keep: 'all' });
    expect(out).toContain('row,id,amount,collateral,input_class,class,');
    expect(out).toContain(`2,007,"1,5",car,'=1+1,ok,`);
    expect(out).toContain(',"-2,5",house,');
  });

  it('stay on their line in a terminal, and are objects in JSON', async () => {
    expect((await printed(loans(), file, { keep: ['id'], output: undefined })).out).toBe(
      'ROW  ID   CLASS  PROBABILITY  NEXT\n2    007  ok     0.750        fraud (0.250)\n3    a b  ok     0.750        fraud (0.250)\n',
    );
    const { out } = await printed(loans(), file, { keep: ['id'], output: 'json' });
    expect(JSON.parse(out)).toMatchObject({ kind: 'Prediction', rows: [2, 3], kept: [{ id: '007' }, { id: 'a\nb' }] });
  });

  it('keep all digits of a long id in JSON Lines', async () => {
    const lines = '{"id": 1234567890123456789, "amount": 1, "collateral": "car"}\n';
    expect((await printed(loans(), lines.repeat(2), { keep: ['id'] })).out).toContain('\n2,1234567890123456789,ok');
  });

  it('are read from formats that skip unused columns', async () => {
    const [header = '', first = ''] = Buffer.from(fixture('birds.csv')).toString().split(/\r?\n/);
    const [name = '', other = ''] = [header.split(',')[0], header.split(',').at(-1)];
    const fleet = loans({}, { columns: [{ name, kind: 'category', categories: ['x'], open: true }] });
    const { out } = await printed(fleet, fixture('snappy.parquet'), { keep: [other], output: 'json' });
    expect(JSON.parse(out).kept[0]).toEqual({ [other]: first.split(',').at(-1) });
  });

  it('are taken from a table of texts, and refused for lines of text', async () => {
    const fleet = (text?: string[]) =>
      new MockValidators(
        { 1: { described: { modality: 'text', text }, predict: () => [0.25, 0.75] } },
        { architecture: { pretrained: {} }, data: { missing: 'drop' } },
      );
    const { out, err } = await printed(fleet(['body']), 'id,body\nx1,Hello there\nx2,\n', { keep: ['id'] });
    expect(out.split('\n').slice(1)).toEqual(['2,x1,1,0.75,0.25,0.75', '3,x2,,,,', '']);
    expect(err).toContain('Column body has a missing value in 1 of 2 rows');
    expect((await printed(fleet(), 'Hello\n', { keep: ['id'] })).error).toContain('--keep needs a table');
  });

  it('must exist', async () => {
    expect((await printed(loans(), file, { keep: ['nr'] })).error).toContain('no column "nr"; its columns are id,');
  });

  it.each([
    ['a\n=1', `"a\n'=1"`],
    ['\u001b[2J', ' [2J'],
    ['-1e-7', '-1e-7'],
    ['-1+1', "'-1+1"],
  ])('are safe in CSV: %j', (text, cell) => expect(csvText(text)).toBe(cell));
});

describe('cells that the model cannot take', () => {
  const file = 'amount,collateral\n1,car\n2,boat\nNA,car\n4,ship\n5,\n';

  it('stop the command if they are unknown, with the row and the known values', async () => {
    expect(await printed(loans(), file)).toMatchObject({
      out: '',
      error: 'Row 3 of the input has "boat" in column collateral, which must be one of car, house.',
    });
  });

  it('get a note with column, example and count, and JSON names each', async () => {
    const { out, err } = await printed(loans(), file, { output: 'json', allowUnknown: true });
    const filledIn = 'Such cells are read as the value that training has filled in.';
    const notes = [
      `Column amount has a missing value in 1 of 5 rows, such as "NA" in row 4. ${filledIn}`,
      `Column collateral has a missing value in 1 of 5 rows, such as the empty cell in row 6. ${filledIn}`,
      `Column collateral has a category that the model does not know in 2 of 5 rows, such as "boat" in row 3. ${filledIn}`,
    ];
    expect(err).toBe(`${notes.join('\n')}\n`);
    expect(JSON.parse(out)).toMatchObject({
      notes,
      filled: [
        { row: 4, column: 'amount' },
        { row: 6, column: 'collateral' },
      ],
      unknown: [
        { row: 3, column: 'collateral', value: 'boat' },
        { row: 5, column: 'collateral', value: 'ship' },
      ],
    });
  });

  it('are named in the JSON of a long file', async () => {
    const long = `amount,collateral\n${'1,car\n'.repeat(12_000)}2,boat\n`;
    const { out } = await printed(loans(), long, { output: 'json', allowUnknown: true });
    expect(JSON.parse(out).unknown).toEqual([{ row: 12_002, column: 'collateral', value: 'boat' }]);
  });

  it('need no flag in an open column', async () => {
    const columns = schema.columns.map((column) => ({ ...column, open: true }));
    expect((await printed(loans({}, { ...schema, columns }), file)).err).toContain('none of the known categories');
  });

  it('leave a row without any value unanswered', async () => {
    const { out, err } = await printed(loans(), 'id,amount,collateral\na,1,car\nb,NA,\n', { output: 'json' });
    expect(JSON.parse(out).predictions[1]).toBeNull();
    expect(err).toContain('Rows without any value get no prediction: 1, such as row 3.');
  });

  it.each(['[[1, "car"], [2, "boat"]]', '{"instances": [[null, "CAR"], {"Collateral": "boat", "amount": 2}]}'])(
    'get a note in the instances %s',
    async (instances) => {
      const { err } = await printed(loans(), instances, { allowUnknown: true });
      expect(err).toContain('know in 1 of 2 rows, such as "boat" in row 2.');
    },
  );

  it('are named if their rows are dropped', async () => {
    const columns = schema.columns.map(({ fill: _, ...column }) => column);
    const { err } = await printed(loans({ data: { missing: 'drop' } }, { ...schema, columns }), file);
    expect(err).toContain('"boat" in row 3. Such rows get no prediction.');
    expect(err).toContain('No prediction for 4 rows of 5');
  });

  it('include a row that sums up the table', async () => {
    const { err } = await printed(loans(), 'id,amount,collateral\na,1,car\nb,2,car\nTotal,3,\n');
    expect(err).toContain('Row 4 starts with "Total"');
  });
});

describe('a threshold', () => {
  const file = 'amount,collateral\n1,car\n';

  it('decides the class that is shown in each format', async () => {
    const threshold = readThreshold('Fraud=0.25');
    expect((await printed(loans(), file, { threshold })).out).toContain('\n2,fraud,0.25,0.25,0.75\n');
    expect((await printed(loans(), file, { threshold, output: undefined })).out).toMatch(/fraud +0.250 +ok \(0.750\)/);
    expect(JSON.parse((await printed(loans(), file, { threshold, output: 'json' })).out)).toMatchObject({
      threshold: { class: 'fraud', probability: 0.25 },
      predictedClasses: ['fraud'],
      predictions: [[0.25, 0.75]],
    });
  });

  it('that is not reached leaves the most probable of the other classes', () => {
    const threshold = thresholdAmong(['<=50K', 'b', 'c'], readThreshold('<=50K=0.9'));
    expect(decide([0.7, 0.1, 0.2], threshold)).toBe(2);
  });

  it.each(['fraud', 'fraud=', 'fraud=20', '=0.5', 'fraud=0,2'])('is refused as %s', (text) =>
    expect(() => readThreshold(text)).toThrow('not a class with a probability'),
  );

  it('is refused for an unknown class, and for a regression', async () => {
    const threshold = readThreshold('spam=0.5');
    expect(await printed(loans(), file, { threshold })).toMatchObject({
      out: '',
      error: expect.stringContaining('are fraud, ok'),
    });
    expect(() => thresholdAmong(['0'], threshold)).toThrow('predicts a quantity');
  });
});

describe('a long file', () => {
  /** Twelve batches, of which ten are held back. */
  const ROWS = 12_000;
  const LONG = `size\n${'1\n'.repeat(ROWS)}`;
  const constant = (value: number): MockVersion => ({
    described: { task: 'regression', schema: { columns: [{ name: 'size', kind: 'number' }] } },
    predict: () => value,
  });
  /** A fleet to which something happens before a request. */
  function fleetWith(request: number, event: (fleet: MockValidators) => unknown): MockValidators {
    const fleet = new MockValidators({ 1: constant(1) });
    fleet.before = (number) => void (number === request && event(fleet));
    return fleet;
  }
  const replaceVersion = ({ versions }: MockValidators) => versions.set(2, constant(2)).delete(1);
  const valuesIn = (out: string) => out.match(/(?<=,)\d+$/gm) ?? [];

  it('goes on with the same version on another validator, although a newer one is served', async () => {
    const fleet = fleetWith(11, ({ down, versions }) => [down.add('a'), versions.set(2, constant(2))]);
    const { out, err } = await printed(fleet, LONG);
    expect(out).toBe(`row,value\n${Array.from({ length: ROWS }, (_, i) => `${i + 2},1\n`).join('')}`);
    expect(err).toContain('b went on with the same version after a failure of a: 503 It is down.');
  });

  it('ends as incomplete if its version is gone, and never has rows of another', async () => {
    const { out, err, error } = await printed(fleetWith(12, replaceVersion), LONG);
    expect([valuesIn(out).length, new Set(valuesIn(out))]).toEqual([11 * 1024, new Set(['1'])]);
    expect(err).toBe('The output is incomplete: it has 11 264 rows, all from one version, and ends with row 11265.\n');
    expect(error).toContain('No validator goes on with the version');
  });

  it('is started again for JSON, of which nothing was printed', async () => {
    const { out } = await printed(fleetWith(12, replaceVersion), LONG, { output: 'json', keep: 'all' });
    const { predictions, rows, kept, version } = JSON.parse(out);
    expect([predictions.length, rows.length, kept.length, version.age]).toEqual([ROWS, ROWS, ROWS, 2]);
    expect(new Set(predictions)).toEqual(new Set([2]));
  });

  it('says that it is incomplete after a bad row, while a short one prints nothing', async () => {
    const fleet = new MockValidators({ 1: constant(1) });
    const long = await printed(fleet, `${LONG}x\n`, { output: undefined });
    expect([long.error, long.err]).toEqual([
      expect.stringContaining('Row 12002'),
      expect.stringContaining('incomplete'),
    ]);
    expect(long.out.match(/VALUE/g)).toHaveLength(1);
    expect(await printed(fleet, `size\n${'1\n'.repeat(2000)}x\n`)).toMatchObject({ out: '', err: '' });
  });

  it('is not read on while the reader of the output is behind', async () => {
    const fleet = new MockValidators({ 1: constant(1) });
    const firstWrite = Promise.withResolvers<() => void>();
    let isStuck = true;
    const out = new Writable({
      highWaterMark: 1,
      write: (_bytes, _encoding, done) => (isStuck ? firstWrite.resolve(done) : done()),
    });
    const finished = printed(fleet, LONG, { io: { out } });
    const read = await firstWrite.promise;
    await setImmediate();
    expect(fleet.asked).toHaveLength(10);
    isStuck = false;
    read();
    expect([(await finished).error, fleet.asked.length]).toEqual([undefined, 12]);
  });
});
