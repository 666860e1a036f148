import { expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { featuresOf } from '../../../../src/ml/data/index.ts';
import { answerWith } from '../../../../src/ml/serving/answer-with.ts';
import type { Answer, LayersServable, Servable } from '../../../../src/ml/serving/types.ts';
import { digits } from '../../validator/flock.ts';

const schema = {
  columns: [
    { name: 'income', kind: 'number' },
    { name: 'debt', kind: 'number' },
  ],
  label: 'repaid',
} as const;
const version = { cid: 'bafyloans', age: 500, updates: 500 };
/** Predicts the features that it gets. */
const echo: LayersServable = {
  version,
  description: {
    task: 'regression',
    architecture: digits().spec.architecture,
    classes: 0,
    columns: 2,
    scaling: { factor: 1 },
    schema,
  },
  predict: async (rows) => [[...featuresOf(rows, { model: 'loans', columns: 2, vocabulary: undefined, schema })]],
};

async function ask(data: object, body: object, servable: Servable = echo): Promise<unknown> {
  const spec = ModelSpec.parse({ data: { source: { configMap: { name: 'loans', key: 'loans.csv' } }, ...data } });
  const options = { pretrained: {} as never, sign: () => undefined, clock: systemClock };
  const answer = await answerWith(
    servable,
    { ...digits(), spec },
    { verb: 'predict', body: JSON.stringify(body) },
    options,
  );
  const { predictions, outputs, error } = JSON.parse((answer as Answer).body);
  return predictions ?? outputs ?? error;
}

const row = { loan_id: 'L7', income: 3100, debt: 800, repaid: 1 };
const ignore = ['loan_id'];

it.each([
  ['in data.ignore', { ignore }, { instances: [row] }],
  ['in another letter case', { ignore: ['Loan_ID'] }, { instances: [row] }],
  ['whose value is no cell', { ignore }, { instances: [{ ...row, loan_id: { branch: 7 } }] }],
  ['in the columnar format', { ignore }, { inputs: { loan_id: ['L7'], income: [3100], debt: [800] } }],
  ['that data.ignore names by its place', { ignore: ['first'] }, { instances: [row] }],
  [
    'that data.schema does not declare',
    { schema: { columns: schema.columns, classes: ['0', '1'] } },
    { instances: [row] },
  ],
])('a request may have an unused column %s', async (_how, data, body) => {
  expect(await ask(data, body)).toEqual([[3100, 800]]);
});

it('a version keeps a column that was ignored after its training', async () => {
  expect(await ask({ ignore: [...ignore, 'debt'] }, { instances: [row] })).toEqual([[3100, 800]]);
});

it('the name of a tensor is not taken for an unused column', async () => {
  expect(await ask({ ignore: ['first'] }, { instances: [{ input_1: [3100, 800] }] })).toEqual([[3100, 800]]);
});

it('a column that is not ignored is refused', async () => {
  expect(await ask({ ignore }, { instances: [{ ...row, age: 40 }] })).toContain('"age", which is not a column');
});

it('no answer is signed that others could not repeat without the spec', async () => {
  const twins: Servable = { version, copies: [echo, echo], onMismatch: () => undefined };
  expect(await ask({ ignore }, { instances: [row] }, twins)).toContain('"loan_id", which is not a column');
});
