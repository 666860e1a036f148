import { describe, expect, it } from 'vitest';
import { type Snapshot, takesOtherWidth } from '../../../../../src/ml/learning/index.ts';
import { decodeManifest } from '../../../../../src/network/chunks/index.ts';
import { followExport } from '../../../../../src/validator/learn/data/follow-export.ts';
import { asked, csv, loans } from './loans.ts';
import { type Case, pull, type Running, started, train } from './pulled-folders.ts';

const [GRADE, LIMIT] = ['income,debt,region,grade', 'income,debt,region,limit'];
const ROWS = asked(GRADE).filter(({ region }) => region !== 'east');
const rich = loans(2).filter(({ income }) => Number(income) > 3300);
const renamed = (from: string, to: string): Buffer => Buffer.from(String(csv(GRADE)).replaceAll(from, to));

/** Goes on from a checkpoint, if one fits, with the weights of `certified` as the newest version. */
async function resumed(certified: Running, given: Case, checkpoint: Running | null = certified): Promise<Running> {
  const running = await started({ ...given, options: { resume: checkpoint?.engine.snapshot() } });
  const { engine, spec } = running;
  const learner = {
    input: engine.input,
    snapshot: async () => engine.snapshot(),
    score: async (snapshot?: Snapshot) => engine.score(snapshot),
    load: async (snapshot: Snapshot) => engine.load(snapshot),
  };
  await followExport(
    learner,
    spec,
    decodeManifest((await pull(certified))['manifest.cbor']!),
    {
      info() {},
      warn() {},
    },
    certified.engine.snapshot(),
  );
  return running;
}

/** The probability of the class `good`, or the quantity in thousands. */
const answers = ({ engine, description: { schema } }: Running, rows = ROWS): number[] =>
  engine.predict(rows).map((row) => (schema?.classes ? row[schema.classes.indexOf('good')]! : row[0]! / 1000));
const like = (running: Running): unknown[] => answers(running).map((value) => expect.closeTo(value, 3));

describe('weights that go on from a checkpoint after a new export', () => {
  it.each<[string, Case]>([
    ['other means', { file: csv(GRADE, rich) }],
    ['another order of columns', { file: csv('region,debt,income,grade', rich) }],
    ['another order of categories', { file: renamed('east', 'west') }],
    ['another order of classes', { file: renamed('fair', 'so-so') }],
    ['another mean of the target', { file: csv(LIMIT, rich), task: 'regression' }],
  ])('predict as before with %s', async (_, given) => {
    const before = train(await started({ ...given, file: csv(given.task === undefined ? GRADE : LIMIT) }));
    const after = await resumed(before, given);
    expect(answers(after)).toEqual(like(before));
    expect(after.engine.age).toBe(before.engine.age);
  });

  it('are not converted again after a restart', async () => {
    const before = train(await started({ file: csv(GRADE) }));
    const given = { file: csv('region,debt,income,grade', rich) };
    expect(answers(await resumed(before, given, await resumed(before, given)))).toEqual(like(before));
  });

  it('follow a column into another unit', async () => {
    const inCents = (rows = loans()) => rows.map((row) => ({ ...row, income: 100 * Number(row.income) }));
    const before = train(await started({ file: csv(GRADE) }));
    const after = await resumed(before, { file: csv('debt,income,region,grade', inCents()) });
    expect(answers(after, inCents(ROWS))).toEqual(like(before));
  });
});

it('preset tabular goes on from the newest version with other bins, another order and a new category', async () => {
  const model = { architecture: { preset: 'tabular' }, task: 'regression' };
  const before = train(await started({ ...model, file: csv(LIMIT) }));
  const more = [...loans(), ...rich.map((row) => ({ ...row, region: 'abroad' }))];
  const after = await resumed(before, { ...model, file: csv('region,debt,income,limit', more) }, null);
  expect(after.description.encoding).not.toHaveLength(before.description.encoding!.length);
  // The answers range from 10 to 30.
  expect(answers(after)).toEqual(answers(before).map((value) => expect.closeTo(value, 0)));
});

describe('a new export with another number of', () => {
  const withAbroad = csv(GRADE, [...loans(), ...rich.map((row) => ({ ...row, region: 'abroad' }))]);
  const dense = (config: object) => ({ class_name: 'Dense', config: { units: 3, activation: 'softmax', ...config } });
  const isKept = (before: Running, after: Running): boolean =>
    answers(after).every((value, at) => Math.abs(value - answers(before)[at]!) < 0.01);

  it('classes keeps the weights', async () => {
    const before = train(await started({ file: csv(GRADE) }));
    const file = csv(GRADE, [...loans(), ...rich.slice(0, 12).map((row) => ({ ...row, grade: 'best' }))]);
    const after = await resumed(before, { file }, null);
    expect(after.description.classes).toBe(4);
    expect(answers(after).map(Math.round)).toEqual(answers(before).map(Math.round));
    expect(after.engine.score().accuracy).toBeGreaterThan(0.8);
  });

  it.each([
    [true, [dense({})]],
    [false, [{ class_name: 'Dropout', config: { rate: 0.1 } }, dense({})]],
  ])('categories keeps the weights of own layers where train expects it: %s', async (isExpected, layers) => {
    const before = train(await started({ architecture: { layers }, file: csv(GRADE) }));
    const after = await resumed(before, { architecture: { layers }, file: withAbroad }, null);
    expect([takesOtherWidth(after.description), isKept(before, after)]).toEqual([isExpected, isExpected]);
  });
});
