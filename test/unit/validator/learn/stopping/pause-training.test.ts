import { describe, expect, it } from 'vitest';
import type { ModelReport } from '../../../../../src/network/overlay/index.ts';
import type { TrainingRun } from '../../../../../src/validator/learn/run/training-run.ts';
import { TrainingPause } from '../../../../../src/validator/learn/stopping/pause-training.ts';
import type { Outcome } from '../../../../../src/validator/learn/stopping/target-verdict.ts';
import { LOAN_DATA } from '../../../ml/data/own/loans.ts';
import { silent } from '../../fixtures.ts';
import { digits } from '../../flock.ts';

const target = { metric: 'accuracy', value: '0.95' } as const;
const version = (accuracy: number): Outcome => ({ is: 'measured', metrics: { accuracy } });
const newRun = () => ({}) as TrainingRun;

/** One of two validators, which both meet the target. The result changes facts, and gives the next state. */
function validator(spec: object = {}) {
  const model = digits({ learning: { target, stopAtTarget: true }, serving: { version: 'best' }, ...spec });
  const facts = {
    outcome: version(0.96),
    accuracy: 0.96 as number | undefined,
    other: { meetsTarget: true } as Partial<ModelReport> | undefined,
    isResuming: false,
    run: newRun(),
  };
  const task = () => ({ ...facts, model, firstGeneration: 2, progress: { age: 620, accuracy: facts.accuracy } });
  const report = { uid: model.uid, age: 620, loss: null, accuracy: null, divergence: null };
  const pause = new TrainingPause({
    tasks: { get: task, list: () => [task()] },
    others: () => [facts.other && { ...report, ...facts.other }],
    outcome: () => facts.outcome,
    certifiedAge: () => 600,
    onChange: () => undefined,
    log: silent,
  });
  return (change: Partial<typeof facts> = {}) => {
    Object.assign(facts, change);
    pause.look();
    return pause.state(model.uid);
  };
}

it('stops by the served version, whatever the weights in training have', () => {
  const look = validator();
  expect(look({ outcome: version(0.942) })).toBe('train');
  expect(look({ outcome: { is: 'unmeasured' } })).toBe('train');
  expect(look({ outcome: version(0.95), accuracy: 0.8, other: undefined })).toBe('paused');
});

it('resumes when a version that was still being certified misses the target, but not while it is measured', () => {
  const look = validator();
  expect([look(), look({ outcome: { is: 'unmeasured' } })]).toEqual(['paused', 'paused']);
  expect(look({ outcome: version(0.949) })).toBe('train');
});

it('trains while there is no version of the present data', () => {
  const look = validator();
  expect([look(), look({ outcome: { is: 'none' }, isResuming: true, run: newRun() })]).toEqual(['paused', 'train']);
});

it('is not paused by what another validator claims', () => {
  expect(validator()({ outcome: version(0.9), other: { meetsTarget: true, isAtTarget: true } })).toBe('train');
});

it('trains for a validator that misses the target, unless that is about an earlier spec', () => {
  const look = validator();
  expect(look({ other: { meetsTarget: false, generation: 1 } })).toBe('paused');
  expect(look({ other: { meetsTarget: false, generation: 2 } })).toBe('train');
});

it('trains for a validator of release 0.5.0 that goes on without versions', () => {
  const look = validator();
  expect(look({ other: { accuracy: 0.945 } })).toBe('paused');
  expect(look({ other: { accuracy: 0.945, age: 4730, isAtRest: true } })).toBe('paused');
  expect(look({ other: { accuracy: 0.945, age: 4730 } })).toBe('train');
});

it('waits for a version whose holders are away, unless its own weights show that the run is not over', () => {
  const look = validator();
  expect(look({ outcome: { is: 'unavailable' }, isResuming: true, other: undefined })).toBe('blocked');
  expect(look({ accuracy: 0.7 })).toBe('train');
});

describe.each([
  ['own data', { data: LOAN_DATA }],
  ['the weights in training served', { serving: { version: 'latest' } }],
])('with %s', (_, spec) => {
  it('stops only with all validators, and stays stopped without them', () => {
    const look = validator(spec);
    const others = [undefined, { meetsTarget: true }, undefined];
    expect(others.map((other) => look({ other }))).toEqual(['train', 'paused', 'paused']);
  });

  it('takes no step after a restart while the other is away', () => {
    const look = validator(spec);
    const start = { isResuming: true, other: undefined, accuracy: undefined };
    expect(look({ ...start, outcome: { is: 'unmeasured' } })).toBe('blocked');
    expect(look({ outcome: version(0.96), accuracy: 0.945 })).toBe('paused');
  });
});

it('needs the target from the newest version and from the weights in training, if those are served', () => {
  const look = validator({ serving: { version: 'latest' } });
  expect(look({ outcome: version(0.94) })).toBe('train');
  expect(look({ outcome: version(0.96), accuracy: 0.945 })).toBe('train');
  expect([0.95, 0.945, 0.93].map((accuracy) => look({ accuracy }))).toEqual(['paused', 'paused', 'train']);
});

it.each([{}, { target }, { target, stopAtTarget: false }])('never pauses with %o', (learning) => {
  expect(validator({ learning })()).toBe('train');
});
