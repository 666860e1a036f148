import { describe, expect, it } from 'vitest';
import {
  type Condition,
  MODEL_PHASES,
  type ModelPhase,
  modelStateOf,
  problemsOf,
  type ValidatorNode,
} from '../../../src/api/index.ts';
import { condition, model, node, now, readyNode } from '../cli/fleet/objects.ts';

const ready = condition('Ready', 'True', 'Reconciled');
const training = condition('Learning', 'True', 'Reconciled');
const not = (type: string, reason: string, since?: number) => condition(type, 'False', reason, since);
const unready = (name: string, reason: string, since?: number) =>
  node(name, { conditions: [not('Ready', reason, since)] });
const stateOf = (conditions: Condition[], nodes: ValidatorNode[] = []) =>
  modelStateOf(model({ conditions }), nodes, now);
const problems = (conditions: Condition[], nodes: ValidatorNode[]) =>
  problemsOf({ models: [model({ conditions })], nodes, fleets: [], shards: [] }, now).map(
    ({ name, message }) => `${name}: ${message}`,
  );

describe('the state of a Model', () => {
  const cases: [ModelPhase, string, Condition[]][] = [
    ['Waiting', 'Pending', []],
    ['Waiting', 'Downloading', [not('Ready', 'Downloading')]],
    ['Waiting', 'WaitingForCode', [ready, not('Learning', 'WaitingForCode', 59)]],
    ['Blocked', 'WaitingForCode', [ready, not('Learning', 'WaitingForCode', 61)]],
    ['Blocked', 'DataMalformed', [not('Ready', 'DataMalformed', 0)]],
    ['Blocked', 'VersionLost', [ready, training, not('Replicated', 'VersionLost')]],
    ['Blocked', 'ApiKeyMissing', [not('Ready', 'ApiKeyMissing'), not('Learning', 'Asleep')]],
    ['Training', 'Reconciled', [ready, training, not('BackedUp', 'BackupFailed')]],
    ['Training', 'Reconciled', [condition('Ready', 'True', 'Asleep'), training, not('Serving', 'Asleep')]],
    ['Trained', 'EarlyStopped', [ready, not('Learning', 'EarlyStopped')]],
    ['Asleep', 'Asleep', [not('Ready', 'Asleep'), not('Learning', 'Asleep'), not('Promoted', 'HeldBack')]],
    ['Suspended', 'Suspended', [ready, not('Learning', 'Suspended')]],
    ['ScaledToZero', 'ScaledToZero', [not('Ready', 'ScaledToZero')]],
  ];
  it.each(cases)('is %s for %s', (phase, reason, conditions) => {
    expect(stateOf(conditions)).toMatchObject({ phase, reason });
  });

  it('is Serving without data, which completes the phases that a status can tell', () => {
    const trained = model({ conditions: [ready] });
    const { phase } = modelStateOf({ ...trained, spec: { ...trained.spec, data: undefined } }, [], now);
    expect(new Set([phase, 'Unknown', ...cases.map(([one]) => one)])).toEqual(new Set(MODEL_PHASES));
  });

  it('does not trust a status about an earlier spec', () => {
    const edited = model({ conditions: [ready, training], observedGeneration: 1 });
    edited.metadata.generation = 2;
    expect(modelStateOf(edited, [], now).message).toContain('The operator has not seen');
  });

  it('names the validator that causes it, and not one that misses its peer', () => {
    const nodes = [unready('flock-0', 'NoPeers'), unready('flock-1', 'Pending'), unready('flock-2', 'NoGpuFree', 0)];
    expect(stateOf([not('Ready', 'QuorumLost', 0)], nodes)).toEqual({
      phase: 'Blocked',
      reason: 'NoGpuFree',
      message: 'flock-2: NoGpuFree it is.',
    });
  });

  it('does not blame a validator of another network, or one that the Model can do without', () => {
    const broken = unready('flock-1', 'ImagePullFailed');
    const foreign = { ...broken, spec: { ...broken.spec, network: 'other' } };
    expect(stateOf([not('Ready', 'NoReports')], [foreign]).reason).toBe('NoReports');
    expect(stateOf([not('Ready', 'InProgress')], [readyNode('flock-0'), broken]).reason).toBe('InProgress');
    expect(stateOf([not('Ready', 'DataMalformed')], [broken]).reason).toBe('DataMalformed');
  });

  it.each([
    [5, 'Waiting'],
    [61, 'Blocked'],
  ])('counts from the wake and not from the beginning of the sleep: %d s later it is %s', (seconds, phase) => {
    const waking = (reason: string) => [not('Ready', reason, 9000), condition('Reconciling', 'True', reason, seconds)];
    const nodes = [node('flock-0', { conditions: waking('Unschedulable') })];
    expect(stateOf(waking('NoReports'), nodes)).toMatchObject({ phase, reason: 'Unschedulable' });
  });
});

describe('the problems of a Model', () => {
  const waiting = node('flock-0', { conditions: [ready, not('Learning', 'WaitingForCode')] });

  it('say why its training pod waits, and blame no validator', () => {
    const why = condition('Learning', 'False', 'WaitingForCode', 300, 'flock-0: No GPU is free.');
    expect(problems([{ ...why, type: 'Ready' }, why], [waiting])).toEqual(['digits: flock-0: No GPU is free.']);
  });

  it('say so too while the other validators train', () => {
    const message = '2 of 3 validators are training this model. flock-0: No GPU is free.';
    expect(problems([ready, { ...training, message }], [waiting])).toEqual([`digits: ${message}`]);
  });

  it('do not include that a validator waits for the code of another Model', () => {
    expect(problems([ready, training], [waiting])).toEqual([]);
  });

  it('are not hidden by a validator that has the same reason for another cause', () => {
    expect(problems([not('Ready', 'Forbidden')], [unready('flock-0', 'Forbidden')])).toHaveLength(2);
  });
});
