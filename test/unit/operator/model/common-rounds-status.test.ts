import { describe, expect, test } from 'vitest';
import { type CommonRoundsStatus, type Model, problemsOf } from '../../../../src/api/index.ts';
import { operatorMetrics } from '../../../../src/operator/context/metrics.ts';
import { whyPaused } from '../../../../src/operator/model/improving.ts';
import type { ModelPart } from '../../../../src/operator/model/part.ts';
import { type Learner, modelStatus } from '../../../../src/operator/model/status.ts';
import { privacyPart } from '../../../../src/operator/privacy/status.ts';
import { NOW } from '../cluster.ts';
import { edited, four, GOOD, judged, keeping, messageOf, modelWith, stateOf, validator } from './reporting-fleet.ts';

const learning = { commonRounds: {}, earlyStopping: {} };
const OWN = { source: { builtin: 'digits' }, partition: 'own' };
const model = modelWith({ learning });
const members = [{ name: 'a', rounds: 9, share: 1 }];
const SHOWN = { round: 9, members: [{ name: 'a', rounds: 9, share: '1' }] };
const saying = (more: Partial<CommonRoundsStatus> = {}) => ({
  ...keeping([GOOD]),
  commonRounds: { round: 9, members, ...more },
});
const FINAL = { ...saying({ plateau: true, final: true }), isAtRest: true } as const;

function withPart(of: Model, learners: readonly Learner[], part: ModelPart): Model {
  const world = { model: of, now: NOW, learners, shards: [], version: FINAL.certified, listening: true, curve: [] };
  return { ...of, status: modelStatus(world, [], [part]) };
}

describe('status.commonRounds', () => {
  test('ignores what one validator of four claims', () => {
    const liar = saying({ members: [], final: true, plateau: true, waitingFor: ['a'], lacksQuorum: true });
    expect(judged(model, four(saying(), liar)).status.commonRounds).toEqual(SHOWN);
  });

  test.each([
    [0, '0.9'],
    [0.5, '0.03'],
  ])('with the trust %d for a validator with reversed labels, the accuracy is %s', (trust, shown) => {
    const said = saying({ members: [{ name: 'c', rounds: 4, share: 0, trust }] });
    const learners = [...'abc'].map((name) => validator(name, { ...said, accuracy: name === 'c' ? 0.03 : 0.9 }));
    expect(Number(judged(model, learners).status.accuracy)).toBe(Number(shown));
  });

  test('shows the median of rounds that differ', () => {
    const learners = [900, 7, 8].map((round) => validator(`v${round}`, saying({ round })));
    expect(judged(model, learners).status.commonRounds?.round).toBe(8);
  });

  test('stays while nobody reports, but without its waits', () => {
    const silent = (said: object) => judged(judged(model, four(said)), four(undefined)).status.commonRounds;
    expect(silent(FINAL)).toEqual({ ...SHOWN, plateau: true, final: true });
    expect(silent(saying({ waitingFor: ['d'] }))).toEqual(SHOWN);
  });

  test('is not final after a change of the training, but stays so after one of the serving', () => {
    const changedTo = (spec: object) => judged(edited(judged(model, four(FINAL)), spec), four(FINAL));
    const patient = changedTo({ learning: { ...learning, earlyStopping: { patience: 9000 } } });
    expect([patient.status.commonRounds, whyPaused(patient)]).toEqual([undefined, undefined]);
    expect(changedTo({ learning, serving: { gate: {} } }).status.commonRounds?.final).toBe(true);
  });

  test('is not final while one validator reads or trains new own rows, but stays so while one restarts', () => {
    const fresh = modelWith({ learning, data: OWN });
    const ended = judged(fresh, four(FINAL));
    const isFinal = (of: Model, last: object) => judged(of, four(FINAL, last)).status.commonRounds?.final;
    expect([isFinal(fresh, {}), isFinal(ended, saying()), isFinal(ended, {})]).toEqual([undefined, undefined, true]);
  });

  test('outlasts a finished run of code, whatever new validators report', () => {
    const part = { status: { code: { finished: 'digest' } } };
    const ended = withPart(modelWith({ learning, data: undefined, code: { runtime: 'torch' } }), four(FINAL), part);
    expect(withPart(ended, four(saying({ round: 0, members: [] })), part).status?.commonRounds).toEqual({
      ...SHOWN,
      plateau: true,
      final: true,
    });
  });
});

describe('the conditions of common rounds', () => {
  test('show an early stop only once the result is final', () => {
    expect(whyPaused(judged(model, four({ ...FINAL, ...saying({ plateau: true }) })))).toBeUndefined();
    expect(stateOf(judged(model, four(FINAL)), 'Learning')).toBe('False EarlyStopped');
  });

  test('take a plateau from the members, and not from the age of the best version', () => {
    const endless = modelWith({ learning: { commonRounds: {}, earlyStopping: { enabled: false } } });
    const old = { ...saying(), certified: { ...FINAL.certified!, age: 90_000 } };
    expect(stateOf(judged(endless, four(old)), 'Improving')).toBe('True Reconciled');
    expect(stateOf(judged(endless, four(saying({ plateau: true }))), 'Improving')).toBe('False Plateau');
  });

  test('show a spent budget only once the result is final, also at a member with steps left', () => {
    const secret = modelWith({ data: OWN, learning: { commonRounds: {}, privacy: { epsilon: '3', steps: 10 } } });
    const state = (said: object, steps: number) =>
      stateOf(withPart(secret, four(said), privacyPart(secret, { leasedSteps: steps })), 'Learning');
    expect(state(saying(), 10)).toBe('False Pending');
    expect([state(FINAL, 10), state(FINAL, 5)]).toEqual(Array(2).fill('False PrivacyBudgetSpent'));
    const early = withPart(secret, four(FINAL), privacyPart(secret, { leasedSteps: 5 }));
    expect(messageOf(early, 'Learning')).toContain('other members have spent their budgets');
  });

  test('do not take validators without rows for rounds that go on', () => {
    const secret = modelWith({ data: OWN, learning: { privacy: { epsilon: '3', steps: 10 } } });
    const without = { ...keeping([GOOD]), problem: { reason: 'DataUnreachable', message: 'Send it a file.' } };
    const learning = (last: object) =>
      messageOf(withPart(secret, four(without, last), privacyPart(secret, { leasedSteps: 10 })), 'Learning');
    for (const last of [without, FINAL]) expect(learning(last)).toContain('Sending these again spends nothing.');
    expect(learning(saying())).toContain('not final yet');
  });

  test('do not advise to train again if the weights of a spent budget are lost', () => {
    const secret = modelWith({ data: OWN, learning: { privacy: { epsilon: '3', steps: 10 } } });
    const part = privacyPart(secret, { leasedSteps: 10 });
    const before = withPart(secret, four(FINAL), part);
    const { cid, short, age } = before.status!.version!;
    const found = { model: before, reports: [], versions: { lostVersion: { cid, short, age } } };
    expect(part.learning?.(found as never)?.reason).toBe('PrivacyBudgetSpent');
  });

  test('say whom one of two validators waits for', () => {
    const learners = [validator('a', saying({ waitingFor: ['b'] })), validator('b', saying())];
    expect(messageOf(judged(model, learners), 'Learning')).toContain('Round 10 waits for b.');
  });

  test('show a lack of quorum without a majority of reports', () => {
    const left = judged(model, four(undefined, saying({ waitingFor: ['a', 'b', 'c'], lacksQuorum: true })));
    expect(stateOf(left, 'Learning')).toBe('False QuorumLost');
  });

  test('make a lasting lack of other owners a problem', () => {
    const models = [judged(model, four(saying({ waitingFor: ['south'], lacksQuorum: true })))];
    const problems = problemsOf({ models, fleets: [], nodes: [], shards: [] }, NOW + 120_000);
    expect(problems.map(({ message }) => message).join()).toContain('waits for south');
  });
});

describe('the conditions of a secure sum', () => {
  const masked = modelWith({ learning: { ...learning, secureSum: true } });
  const ended = (summed: object) =>
    judged(masked, four({ ...FINAL, ...saying({ plateau: true, final: true, summed }) }));

  test('say that all owners are needed, also before the first sum', () => {
    const waiting = judged(masked, four(saying({ waitingFor: ['west'], lacksQuorum: true })));
    expect(messageOf(waiting, 'Learning')).toContain('waits for west. The secure sum needs them');
  });

  test('make a stop for harm a problem, and no early stop', () => {
    const harmed = ended({ harmful: 3, stoppedForHarm: true });
    expect([stateOf(harmed, 'Learning'), whyPaused(harmed)]).toEqual(['False StoppedForHarm', 'StoppedForHarm']);
    const problems = problemsOf({ models: [harmed], fleets: [], nodes: [], shards: [] }, NOW);
    expect(problems.map(({ reason }) => reason)).toContain('StoppedForHarm');
  });

  test.each([
    ['StoppedForHarm', { round: 3, summed: { harmful: 3, stoppedForHarm: true } }],
    ['NothingTrained', { round: 0 }],
    ['NothingTrained', { round: 0, summed: { endedBy: ['west'] } }],
  ])('have the reason %s for a run that ends without any version', (reason, rounds) => {
    const models = [judged(masked, four({ commonRounds: { members: [], endedUntrained: true, ...rounds } }))] as const;
    expect(stateOf(models[0], 'Learning')).toBe(`False ${reason}`);
    expect(problemsOf({ models, fleets: [], nodes: [], shards: [] }, NOW).map((one) => one.reason)).toContain(reason);
  });

  test('name the owner that has ended the run', () => {
    expect(messageOf(ended({ endedBy: ['west'] }), 'Learning')).toContain('since west had nothing left to train');
  });
});

test('the metrics of common rounds name each member', async () => {
  const metrics = operatorMetrics();
  const learners = four(saying({ members: [{ name: 'a', rounds: 9, share: 0.25, shortened: 2 }], waitingFor: ['b'] }));
  const world = { model, now: NOW, learners, shards: [], version: undefined, listening: true, curve: [] };
  metrics.observeModel(world, modelStatus(world));
  const text = await metrics.registry.metrics();
  expect(text).toMatch(/model_common_rounds\{.*\} 9/);
  expect(text).toMatch(/member_share_ratio\{.*member="a"\} 0.25/);
  expect(text).toMatch(/member_rounds\{.*member="a",state="shortened"\} 2/);
  expect(text).toMatch(/member_awaited_bool\{.*member="b"\} 1/);
});
