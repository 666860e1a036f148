import { describe, expect, it } from 'vitest';
import { loadStart } from '../../../../../src/ml/learning/index.ts';
import { buildVersion, manifestCid } from '../../../../../src/network/chunks/index.ts';
import { BestOffers } from '../../../../../src/validator/versions/best-offers.ts';
import { asked, csv, loans } from './loans.ts';
import { type Case, pull, restore, serving, started, train } from './pulled-folders.ts';

const HEADER = 'income,debt,region,grade';
const GRADES: Case = { file: csv(HEADER) };
const ROWS = asked(HEADER);
const newer = loans(2);
const pulledGrades = async () => pull(await started(GRADES));

describe('a model that is restored onto a newer export', () => {
  it.each([
    [
      'other means',
      csv(
        HEADER,
        newer.filter(({ income }) => Number(income) > 3000),
      ),
    ],
    ['another order of columns', csv('grade,region,debt,income', newer)],
    [
      'fewer categories',
      csv(
        HEADER,
        newer.filter(({ region }) => region !== 'east'),
      ),
    ],
    [
      'fewer classes',
      csv(
        HEADER,
        newer.filter(({ grade }) => grade !== 'fair'),
      ),
    ],
  ])('keeps its preprocessing with %s', async (_, file) => {
    const before = train(await started(GRADES));
    const after = await restore(await pull(before), { file });
    expect(after.description).toEqual(before.description);
    expect(after.engine.predict(ROWS)).toEqual(before.engine.predict(ROWS));
    expect(after.engine.score().accuracy).toBeGreaterThan(0.8);
  });

  it('keeps the scaling of its target', async () => {
    const header = 'income,debt,region,limit';
    const before = train(await started({ task: 'regression', file: csv(header) }));
    const file = csv(
      header,
      newer.filter(({ outcome }) => outcome === 'late'),
    );
    const after = await restore(await pull(before), { task: 'regression', file });
    expect(after.engine.predict(ROWS)).toEqual(before.engine.predict(ROWS));
  });

  it.each([
    [
      'a new category',
      csv(HEADER, [...newer, ...newer.slice(0, 10).map((row) => ({ ...row, region: 'west' }))]),
      'west',
    ],
    ['a new class', csv(HEADER, [...newer, { ...newer[0], grade: 'superb' }]), 'superb'],
    ['a new column', csv(`stamp,${HEADER}`), 'stamp'],
    ['a missing column', csv('income,region,grade'), 'debt'],
  ])('names %s', async (_, file, name) => {
    await expect(restore(await pulledGrades(), { file })).rejects.toThrow(
      new RegExp(`architecture.from.*"${name}"`, 's'),
    );
  });
});

describe('the spec of a restored model', () => {
  const columns = [{ name: 'income' }, { name: 'debt' }, { name: 'region', categories: ['east', 'north', 'south'] }];
  const classes = ['fair', 'good', 'poor'];

  it.each<[string, Partial<Case>]>([
    ['task is "regression"', { task: 'regression' }],
    ['data.classes is 4', { data: { classes: 4 } }],
    ['Remove data.scale', { data: { scale: '16' } }],
    ['Remove it from data.categories', { data: { categories: ['debt'] } }],
    ['data.schema.classes is ["poor"', { data: { schema: { columns, classes: classes.toReversed() } } }],
    ['data.schema.columns[0].name is "region"', { data: { schema: { columns: columns.toReversed(), classes } } }],
    [
      'Remove offset and factor',
      { data: { schema: { columns: [{ name: 'income', factor: '2' }, ...columns.slice(1)], classes } } },
    ],
  ])('is refused where it contradicts the version: %s', async (message, change) => {
    await expect(restore(await pulledGrades(), { ...GRADES, ...change })).rejects.toThrow(message);
  });

  it.each([{ scale: '1' }, { schema: { columns, classes } }])('may say that it adds no scaling: %j', async (data) => {
    const before = await started(GRADES);
    const after = await restore(await pull(before), { ...GRADES, data });
    expect(after.engine.predict(ROWS)).toEqual(before.engine.predict(ROWS));
  });
});

describe('the files of architecture.from', () => {
  it.each(['model.keras', 'model.onnx', 'head.safetensors'])(
    'cannot be %s, and the message names the right one',
    (file) =>
      expect(restore({}, GRADES, file)).rejects.toThrow(
        `cannot read ${file}. Create a new Model with the manifest.cbor`,
      ),
  );

  it('cannot be an adapter in the format of peft', () =>
    expect(restore({}, GRADES, 'adapter_config.json')).rejects.toThrow(/names a LoRA adapter.*manifest.cbor/));

  it('cannot be a manifest without a description, or other bytes', async () => {
    const { manifestBlock } = buildVersion({ model: 'first', network: 'default', age: 1, tensors: [] });
    await expect(restore({ 'manifest.cbor': manifestBlock }, GRADES)).rejects.toThrow('with the model.json beside it');
    await expect(restore({ 'manifest.cbor': Buffer.from('<html>') }, GRADES)).rejects.toThrow('cannot be read');
  });

  it('are all covered by the digest of the manifest', async () => {
    const folder = await pulledGrades();
    const mismatch = { reason: 'DataDigestMismatch' };
    const from = { url: 'https://models.test/manifest.cbor', sha256: 'a'.repeat(64) };
    await expect(loadStart(from, { fetch: serving(folder) })).rejects.toMatchObject(mismatch);
    folder['group1-shard1of1.bin']!.fill(1, 0, 4);
    await expect(restore(folder, GRADES)).rejects.toMatchObject(mismatch);
  });

  it('keep changes to the layers of model.json', async () => {
    const folder = await pulledGrades();
    const edited = Buffer.from(String(folder['model.json']).replace('"relu"', '"tanh"'));
    const { description } = await restore({ ...folder, 'model.json': edited }, GRADES, 'model.json');
    expect(description.architecture.layers?.[1]?.config).toMatchObject({ activation: 'tanh' });
  });
});

describe('the best weights of a restored model', () => {
  it('are the pulled ones until training finds better ones', async () => {
    const before = await started(GRADES);
    const after = await restore(await pull(before), { ...GRADES, serving: { version: 'best' } });
    expect(after.engine.best(Number.POSITIVE_INFINITY)).toMatchObject(before.engine.snapshot());
    expect(train(after).engine.best(Number.POSITIVE_INFINITY)?.age).toBeGreaterThan(0);
  });

  it('are not replaced by their own calibration', async () => {
    const tabular = { ...GRADES, architecture: { preset: 'tabular' }, serving: { version: 'best' } };
    const before = train(await started(tabular), 3);
    before.engine.load(before.engine.best(Number.POSITIVE_INFINITY)!);
    const learning = { optimizer: { learningRate: '0.000000001' } };
    const { engine } = train(await restore(await pull(before), { ...tabular, learning }), 3);
    expect(engine.best(Number.POSITIVE_INFINITY)).toMatchObject({ ...before.engine.snapshot(), age: 0 });
  });

  it('are in every proposal while the spec pins them, if each owner chooses its own best version', async () => {
    const schema = { columns: [{ name: 'income', offset: '3000', factor: '0.002' }], classes: ['late', 'repaid'] };
    const given = { file: csv('income,outcome'), data: { source: undefined, partition: 'own', schema } };
    const before = await started(given);
    const folder = await pull(before);
    const version = String(manifestCid(folder['manifest.cbor']!));
    const { engine } = train(await restore(folder, { ...given, serving: { version } }));
    const learner = { best: async (limit: number) => engine.best(limit), snapshot: async () => engine.snapshot() };
    const offers = new BestOffers();
    for (let height = 0; height < 4; height++)
      expect(await offers.next(learner, 0)).toMatchObject(before.engine.snapshot());
  });

  it.each(['manifest.cbor', 'model.json'])('stay the pulled ones while the spec pins those: %s', async (file) => {
    const before = await started(GRADES);
    const folder = await pull(before);
    const version = String(manifestCid(folder['manifest.cbor']!));
    const { engine } = train(await restore(folder, { ...GRADES, serving: { version } }, file));
    expect(engine.best(Number.POSITIVE_INFINITY)).toMatchObject(before.engine.snapshot());
    expect(engine.score().loss).toBeLessThan(before.engine.score().loss / 2);
  });
});
