import { describe, expect, it } from 'vitest';
import type { Model, ValidatorNode } from '../../../src/api/index.ts';
import { type MappingChoice, ownMappingOf } from '../../../src/client/cluster/own-mapping.ts';
import { evaluateFile } from '../../../src/client/evaluate/evaluate.ts';
import { openInput } from '../../../src/client/predict/input-file.ts';
import { type Question, wholeAnswer } from '../../../src/client/predict/predict.ts';
import type { TableSchema } from '../../../src/ml/data/index.ts';
import { fakeIo } from './fake-io.ts';
import { typed } from './mapping-words.ts';
import { MockValidators } from './mock-validators.ts';

const columns = [
  { name: 'weight', kind: 'number' },
  { name: 'sex', kind: 'category', categories: ['female', 'male'] },
  { name: 'chol', kind: 'number', fill: 200 },
] as const;
const FLAGS = '--rename lbs=weight --factor weight=0.5 --map sex:M=male --map sex:F=female --absent chol';

const nodeOf = (model: Model, name: string, data?: object) =>
  ({ metadata: { name }, spec: { network: model.spec.network, data } }) as ValidatorNode;

/** The dose is a tenth of the weight, and 1 more for men. With classes, those of 50 kg and more are ill. */
async function asking(file: string, flags: string, classes?: readonly string[], choice: MappingChoice = {}) {
  const schema: TableSchema = { columns, label: 'y', ...(classes && { classes }) };
  const task = classes ? 'classification' : 'regression';
  const data = { partition: 'own', label: 'y', missing: 'fill', ownFiles: [{ node: 'a', mapping: typed(flags) }] };
  const predict = ([weight, sex]: readonly unknown[]) =>
    classes
      ? [Number(Number(weight) < 50), Number(Number(weight) >= 50)]
      : Number(weight) / 10 + Number(sex === 'male');
  const fleet = new MockValidators({ 1: { described: { schema, task, columns: 4 }, predict } }, { task, data });
  const io = fakeIo({ readInput: async () => file });
  const own = ownMappingOf(fleet.model, [nodeOf(fleet.model, 'a')], choice);
  const question = {
    ...fleet,
    own,
    input: await openInput('-', io),
    options: {},
    apiKey: undefined,
    signal: io.signal,
  };
  return {
    predict: (more: Partial<Question> = {}) => wholeAnswer(fleet.pods, { ...question, ...more }),
    evaluate: (more: object = {}) => evaluateFile(fleet.pods, { ...question, ...more }, io),
  };
}

describe('predict', () => {
  const flags = `${FLAGS} --factor y=0.001`;

  it('says that a decimal mark is in doubt, and takes it from --decimal', async () => {
    const guessed = await asking('lbs;sex\n5.500;F\n', FLAGS);
    const refused = await asking('lbs;sex\n5.500;F\n950;F\n', FLAGS);
    expect((await guessed.predict()).notes).toContainEqual(expect.stringContaining('set --decimal to comma'));
    await expect(refused.predict()).rejects.toThrow('Set --decimal to point or comma');
    const stated = { options: { decimal: 'comma' } } as const;
    expect((await guessed.predict(stated)).predictions).toEqual([[275]]);
    expect((await refused.predict(stated)).predictions).toEqual([[275], [47.5]]);
  });

  it.each([
    ['a table', 'lbs,sex\n100,M\n80,F\n', flags],
    ['a list of objects', '[{"lbs": 100, "sex": "M"}, {"lbs": 80, "sex": "F"}]', flags],
    ['a table without a header', '100,M,7\n80,F,7\n', `${flags} --header lbs,sex,y`],
    ['the same without labels', '100,M\n80,F\n', `${flags} --header y,lbs,sex`],
    ['the same with a header', 'sex,lbs\nM,100\nF,80\n', `${flags} --header lbs,sex,y`],
  ])("reads %s as the validator does, answers in the owner's unit, and says so", async (_, file, given) => {
    const { predictions, notes } = await (await asking(file, given)).predict();
    expect(predictions).toEqual([[6000], [4000]]);
    expect(notes?.[0]).toMatch(/with the mapping of a: .*--factor weight=0.5 .*add --no-mapping/);
  });

  it('keeps cells as the file has them', async () => {
    const { predict } = await asking('id,lbs,sex\n7,100,M\n', flags);
    const kept = async (columns: 'all' | string[]) => (await predict({ keep: { columns, flag: '--keep' } })).kept;
    expect(await kept('all')).toMatchObject({ names: ['id', 'lbs', 'sex'], cells: [['7', '100', 'M']] });
    expect(await kept(['weight'])).toMatchObject({ names: ['lbs'], cells: [['100']] });
  });

  it.each(['{"instances": [{"lbs": 100, "sex": "M"}]}', '[100, "M"]'])(
    'reads the request %s as the HTTP API does',
    async (request) => expect((await (await asking(request, flags)).predict()).predictions).toEqual([[6000]]),
  );

  it('refuses a request in the names of the Model, and names the flag for it', async () => {
    const { predict } = await asking('{"instances": [{"weight": 50, "sex": "male"}]}', flags);
    await expect(predict()).rejects.toMatchObject({ fix: expect.stringContaining('--no-mapping') });
  });

  it('has the units of the Model with --no-mapping', async () => {
    const { predict } = await asking('[50, "male", 1]', flags, undefined, { mapping: false });
    expect(await predict()).toMatchObject({ predictions: [[6]], notes: [] });
  });
});

describe('evaluate', () => {
  it("scores a regression in the owner's unit", async () => {
    const { evaluate } = await asking('lbs,sex,y\n100,M,6500\n80,F,3500\n', `${FLAGS} --factor y=0.001`);
    const { metrics, importance } = await evaluate({ importance: true });
    expect(metrics.mae?.value).toBeCloseTo(500);
    expect(importance?.columns.find(({ name }) => name === 'chol')?.changes.rmse?.value).toBeCloseTo(0);
  });

  it('scores rows with an unknown category, and says so', async () => {
    const { rows, notes } = await (await asking('lbs,sex,y\n100,M,6\n80,X,4\n', FLAGS)).evaluate();
    expect([rows, notes.join()]).toEqual([2, expect.stringContaining('does not know in 1 of 2 rows, such as "X"')]);
  });

  it('maps labels wherever they are', async () => {
    const flags = `${FLAGS} --rename grade=y --map y:0=well --map y:1,2=ill`;
    const { evaluate } = await asking('lbs,sex,grade,later\n100,M,2,0\n80,F,0,0\n', flags, ['well', 'ill']);
    const labels = { name: 'labels', bytes: Buffer.from('0\n1\n') };
    const found = [await evaluate(), await evaluate({ label: 'later' }), await evaluate({ labels })];
    expect(found.map(({ metrics }) => metrics.accuracy?.value)).toEqual([1, 0.5, 0]);
  });
});

describe('of several validators', () => {
  const mapping = typed('--factor weight=2');
  const { model } = new MockValidators({}, { data: { partition: 'own', ownFiles: [{ node: 'a', mapping }] } });
  const nodes = (data?: object) => [nodeOf(model, 'a', {}), nodeOf(model, 'b', data), nodeOf(model, 'server')];

  it('a mapping applies by itself if all with own data have it', () => {
    expect([nodes(), nodes({ mapping })].map((all) => ownMappingOf(model, all, {})?.mapping)).toEqual([
      mapping,
      mapping,
    ]);
  });

  it('one must be chosen if they differ', () => {
    expect(() => ownMappingOf(model, nodes({}), {})).toThrow('different mappings');
    expect(['a', 'b', false as const].map((one) => ownMappingOf(model, nodes({}), { mapping: one })?.mapping)).toEqual([
      mapping,
      undefined,
      undefined,
    ]);
    expect(() => ownMappingOf(model, nodes({}), { mapping: 'server' })).toThrow('no validator server with own data');
  });
});
