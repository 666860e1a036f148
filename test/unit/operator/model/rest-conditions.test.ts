import { expect, it } from 'vitest';
import { ANNOTATIONS, agreedUidOf, type Model } from '../../../../src/api/index.ts';
import type { Learner } from '../../../../src/operator/model/status.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { four, GOOD, judged, keeping, modelWith, stateOf, validator } from './reporting-fleet.ts';

const resting = four({ ...keeping([GOOD]), isAtRest: true });
const asleep = four(undefined).map((one) => ({ ...one, stopped: true, isAsleep: true, isOutOfService: true }));
const server = validator('web', keeping([GOOD]));
const agreed = (model: Model): Model => ({
  ...model,
  metadata: { ...model.metadata, annotations: { [ANNOTATIONS.agreedUid]: 'uid-model' } },
});

it.each<[string, readonly Learner[], string, string]>([
  ['a server answers', [server], 'True Asleep', 'True Reconciled'],
  ['a pod holds requests', [{ ...server, onlyForwards: true }], 'True Asleep', 'False Asleep'],
  ['no pod is left', [], 'False Asleep', 'False Asleep'],
])('a Model says that its validators sleep, while %s', (_, others, ready, serving) => {
  const model = judged(judged(modelWith({ serving: { scaleToZero: {} } }), resting), asleep, { others });
  expect(['Ready', 'Serving', 'Learning', 'Reconciling'].map((type) => stateOf(model, type))).toEqual([
    ready,
    serving,
    'False Asleep',
    'False Reconciled',
  ]);
});

it('a suspended Model stays ready', () => {
  const model = judged(modelWith({ suspend: true }), resting);
  expect([stateOf(model, 'Ready'), stateOf(model, 'Learning')]).toEqual(['True Reconciled', 'False Suspended']);
});

it.each([
  ['sleep', asleep, asleep, 'Asleep'],
  ['run', resting, four({}), 'Suspended'],
])('suspended code whose validators %s is ready only with a version to pull', (_, withVersion, without, reason) => {
  const model = modelWith({ data: undefined, code: { runtime: 'torch' }, suspend: true });
  const trained = judged(model, resting);
  const lost = { ...model, status: { lostVersion: { ...trained.status!.version!, lostAt: '2026-01-01T00:00:00Z' } } };
  const models = [judged(trained, withVersion), judged(model, without), judged(lost, without)];
  expect(models.map((one) => stateOf(one, 'Ready'))).toEqual([
    `True ${reason}`,
    `False ${reason}`,
    'False VersionLost',
  ]);
});

it('the Model of an agreement is not suspended, and says so', () => {
  const model = judged(agreed(modelWith({ suspend: true })), resting);
  expect([effectiveSpec(model).suspend, stateOf(model, 'Stalled')]).toEqual([undefined, 'True SuspendRefused']);
});

it('a Model that has only the default status takes its agreed uid from the annotation', () => {
  expect(agreedUidOf({ ...agreed(modelWith()), status: { observedGeneration: -1 } })).toBe('uid-model');
});

it.each([
  [0.945, 'True TargetReached'],
  [0.9, 'False BelowTarget'],
])('validators that have stopped at a target of 0.95, and now have %f, give %s', (accuracy, converged) => {
  const model = modelWith({ learning: { target: { metric: 'accuracy', value: '0.95' }, stopAtTarget: true } });
  expect(
    stateOf(
      judged(model, four({ ...keeping([{ ...GOOD, metrics: { accuracy: 0.96 } }]), accuracy, isAtTarget: true })),
      'Converged',
    ),
  ).toBe(converged);
});
