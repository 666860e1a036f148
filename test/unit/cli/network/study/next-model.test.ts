import { expect, it } from 'vitest';
import { ModelSpec, settingsOf } from '../../../../../src/api/index.ts';
import { modelOf } from '../../../../../src/cli/network/proposal.ts';
import { changesOf } from '../../../../../src/cli/network/review.ts';
import { type ExperimentWishes, nextModel } from '../../../../../src/cli/network/study/next-model.ts';
import { type Agreement, agreedSpecOf } from '../../../../../src/network/joint/index.ts';
import { a, b, first } from '../../../network/joint/owners.ts';

const { spec } = agreedSpecOf({
  architecture: { preset: 'tabular' },
  data: {
    partition: 'own',
    minRows: 30,
    schema: { columns: [{ name: 'age', bins: ['20', '80'] }], classes: ['no', 'yes'] },
  },
  learning: { commonRounds: {} },
});
const withModels = (...names: readonly string[]): Agreement => ({
  ...first(a, b),
  models: names.map((name) => ({ name, uid: `uid-${name}`, spec })),
});

function next(settings: Readonly<Record<string, string>>, wishes: ExperimentWishes = {}, current = withModels('risk')) {
  const manifest = nextModel(current, { set: new Map(Object.entries(settings)), ...wishes });
  const { model } = modelOf(manifest, current, () => 'new');
  return { ...model, learning: settingsOf(ModelSpec.parse(model.spec)) };
}

it('changes only the learning rate of the optimizer that is in effect, and goes on with the Model', () => {
  const { uid, learning } = next({ 'learning.optimizer.learningRate': '0.01' });
  expect([uid, learning.optimizer]).toEqual(['uid-risk', { ...next({}).learning.optimizer, learningRate: '0.01' }]);
});

it('gives effect to a value that equals the general default', () => {
  expect([next({}), next({ 'learning.batchSize': '32' })].map(({ learning }) => learning.batchSize)).toEqual([128, 32]);
});

it('gives a Model without a minimum of rows the default, and keeps a chosen one', () => {
  const minimumOf = ({ spec: agreed }: { spec: object }) => ModelSpec.parse(agreed).data?.minRows;
  const { name, uid, spec: lower } = next({ 'data.minRows': '5' });
  const current = { ...withModels(), models: [{ name, uid, spec: lower }] };
  expect(
    [next({ 'data.minRows': 'null' }), next({}, {}, current), next({}, { fresh: true }, current)].map(minimumOf),
  ).toEqual([30, 5, 5]);
});

it('starts a further Model with a free name if asked', () => {
  const fresh = (...names: readonly string[]) => next({}, { fresh: true }, withModels(...names));
  expect(fresh('risk')).toMatchObject({ name: 'risk-2', uid: 'new' });
  expect(fresh('risk', 'risk-2').name).toBe('risk-3');
  expect(fresh('covid-19').name).toBe('covid-19-2');
});

it('shows the signers how a further Model differs from the earlier one', () => {
  const current = withModels('risk');
  const { uid, name, spec } = next({ 'learning.clip': 'none', 'architecture.preset': 'logistic' }, { fresh: true });
  expect(changesOf(current, { ...current, models: [...current.models, { uid, name, spec }] })).toEqual([
    'model risk-2 is added',
    'model risk-2, beside risk: architecture.preset was "tabular", and becomes "logistic"',
    'model risk-2, beside risk: learning.clip was "auto", and becomes "none"',
    'model risk-2, beside risk: learning.optimizer.weightDecay was "0.01", and becomes unset',
    'model risk-2, beside risk: learning.batchSize was 128, and becomes 32',
    'model risk-2, beside risk: learning.earlyStopping.patience was 1500, and becomes 3000',
    'model risk-2, beside risk: its schema or its tensors differ',
  ]);
});

it.each([
  ['learning.optimizer.learningRate', '0.01', 'learning.optimizer.learningRate was "0.05", and becomes "0.01"'],
  ['learning.optimizer.weightDecay', '0.1', 'learning.optimizer.weightDecay was "0.01", and becomes "0.1"'],
  ['learning.batchSize', '64', 'learning.batchSize was 128, and becomes 64'],
  ['learning.optimizer.weightDecay', '0.01', 'learning.optimizer.weightDecay was unset, and becomes "0.01"'],
])('shows %s=%s as one change', (path, value, line) => {
  const current = withModels('risk');
  const { uid, name, spec } = next({ [path]: value });
  expect(changesOf(current, { ...current, models: [{ uid, name, spec }] })).toEqual([`model risk: ${line}`]);
});

it('asks for --fresh for another preset, which then gets no bins', () => {
  const logistic = { 'architecture.preset': 'logistic' };
  expect(() => next(logistic)).toThrow(expect.objectContaining({ fix: 'Add --fresh.' }));
  expect(JSON.stringify(next(logistic, { fresh: true }).spec)).toMatch(/^(?!.*bins).*logistic/);
});

it.each([
  ['learning.learningRate', '0.1', /Use learning\.optimizer\.learningRate/],
  ['learning.localSteps', 'many', /Correct --set/],
  ['serving.version', 'latest', /Each owner sets it/],
  ['learning.constructor.prototype', '1', /kubectl explain/],
])('refuses %s=%s', (path, value, fix) => {
  expect(() => next({ [path]: value })).toThrow(expect.objectContaining({ fix: expect.stringMatching(fix) }));
});
