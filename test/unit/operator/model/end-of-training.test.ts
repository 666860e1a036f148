import { expect, it } from 'vitest';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import type { Learner } from '../../../../src/operator/model/status.ts';
import { NOW } from '../cluster.ts';
import { BAD, four, GOOD, judged, keeping, messageOf, modelWith, stateOf, version } from './reporting-fleet.ts';

const stoppingAt = (value: string) => modelWith({ learning: { target: { value }, stopAtTarget: true } });
const AT_TARGET = { ...keeping([GOOD]), isAtRest: true, isAtTarget: true, meetsTarget: true } as const;
const LOADING = { ...keeping([GOOD]), isResuming: true, loss: null, accuracy: null } as const;

/** Validators whose age has just grown, by training or by loading a checkpoint. */
const aged = (...said: Parameters<typeof four>): readonly Learner[] =>
  four(...said).map((one) => ({
    ...one,
    received: one.received && { ...one.received, trainedAt: new Map([['uid-model', NOW]]) },
  }));

it('a target is not reached while the served version misses it', () => {
  const served = version(2500, { metrics: { accuracy: 0.942 } });
  const model = judged(stoppingAt('0.95'), aged({ ...keeping([served]), accuracy: 0.96 }));
  expect(stateOf(model, 'Converged')).toBe('False BelowTarget');
  expect(model.status.target?.reached).toBe(false);
  expect(messageOf(model, 'Converged')).toBe('The served version has accuracy 0.942, which misses the target of 0.95.');
});

it('a target is reached by a version that only the rounding of the status puts below it', () => {
  const served = keeping([version(700, { metrics: { accuracy: 0.9504 } })]);
  const model = judged(stoppingAt('0.9502'), aged({ ...AT_TARGET, ...served }));
  expect(stateOf(model, 'Converged')).toBe('True TargetReached');
});

it('a target is not reached by the weights in training alone', () => {
  const model = judged(stoppingAt('0.85'), aged({ age: 90, accuracy: 0.9, meetsTarget: false }));
  expect(stateOf(model, 'Converged')).toBe('False BelowTarget');
  expect(model.status.target?.reached).toBe(false);
});

it.each<[string, Partial<ModelReport>, Partial<ModelReport>]>([
  ['one validator restarts', AT_TARGET, LOADING],
  ['all have loaded their checkpoints', LOADING, LOADING],
  ['all read their data', { ...LOADING, age: 0 }, { ...LOADING, age: 0 }],
])('a Model stays at its target while %s', (_, most, last) => {
  const model = judged(judged(stoppingAt('0.85'), aged(AT_TARGET)), aged(most, last));
  expect([stateOf(model, 'Learning'), stateOf(model, 'Converged')]).toEqual([
    'False TargetReached',
    'True TargetReached',
  ]);
  expect(model.status.updates).toBe(GOOD.age);
});

it('Learning says at once that training has stopped early', () => {
  const plateau = { ...keeping([BAD, GOOD], GOOD.cid), best: GOOD };
  const model = modelWith({ learning: { earlyStopping: { patience: 500 } } });
  expect(stateOf(judged(model, aged(plateau)), 'Learning')).toBe('True Reconciled');
  expect(stateOf(judged(model, aged({ ...plateau, isAtRest: true })), 'Learning')).toBe('False EarlyStopped');
});

it('epochs stay completed while a validator restarts', () => {
  const ended = { ...keeping([GOOD]), hasEnded: true, isAtRest: true } as const;
  const model = judged(modelWith(), aged(ended));
  expect(stateOf(judged(model, aged(ended, LOADING)), 'Learning')).toBe('False EpochsCompleted');
});

it('the columns are about one version after a rollback', () => {
  const { status } = judged(modelWith({ serving: { version: '700' } }), four(keeping([BAD, GOOD], GOOD.cid)));
  expect([status.servedMetrics?.accuracy, status.shownVersion]).toEqual(['0.87', status.servedVersion!.short]);
  expect(status.shownVersion).not.toBe(status.version!.short);
});
