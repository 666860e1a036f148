import { describe, expect, it } from 'vitest';
import { findCondition, type Model, problemsOf, roundOfVersion } from '../../../../src/api/index.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import { codeCharterPart } from '../../../../src/operator/code/charter.ts';
import { codePart } from '../../../../src/operator/code/status.ts';
import type { CodeWorld } from '../../../../src/operator/code/world.ts';
import { modelEvents } from '../../../../src/operator/model/events.ts';
import { type Learner, modelStatus } from '../../../../src/operator/model/status.ts';
import { uploadHandovers } from '../../../../src/operator/node/upload-handover.ts';
import { NOW } from '../cluster.ts';
import {
  edited,
  four,
  type Judged,
  keeping,
  messageOf,
  modelWith,
  stateOf,
  validator,
  version,
} from '../model/reporting-fleet.ts';
import { codeModel, codeSpec, exited, RUNTIME, started, trainer, UPLOAD, verbs, worldOf } from './objects.ts';

const trainers = ['a', 'b', 'c', 'd'].map((name) => trainer(name));
const fleet = (model: Model): CodeWorld => worldOf({ model, trainers });

function judged(model: Model, learners: readonly Learner[], world = started(fleet(model))): Judged {
  const newest = learners.at(-1)?.received?.report.models[0]?.certified;
  const all = { model, now: NOW, learners, shards: [], version: newest, listening: true, curve: [] };
  return { ...model, status: modelStatus(all, [], [codePart(world, all)]) };
}

const WAITING = { loss: null, accuracy: null, problem: { reason: 'WaitingForCode', message: 'No pod has joined.' } };
const { serves: _, ...STORED } = keeping([version(20, { metrics: { loss: 0.2 } })]);
const ENDED: Partial<ModelReport> = { ...STORED, loss: 0.2, rounds: 20, hasEnded: true };

/** The first status records the version, and the second the end. */
const finished = (model = codeModel()): Judged => judged(judged(model, four(ENDED)), four(ENDED));

const states = (model: Model): readonly string[] => [stateOf(model, 'Ready'), stateOf(model, 'Learning')];

function charterCode(model: Model): CharterModel['code'] {
  const content = { members: [], placements: [], models: [{ uid: 'uid-model', spec: model.spec } as CharterModel] };
  return codeCharterPart([model], () => 'digest').content?.(content, { recorded: [], newest: [] }).models[0]?.code;
}

describe('a Model with code', () => {
  it('names the version to pull as the served one, also while the gate holds a newer one back', () => {
    expect(finished().status?.servedVersion?.age).toBe(20);
    const [worse, approved] = [version(30), version(20)];
    const { serves: _, ...stored } = keeping([worse, approved]);
    const heldBack = { cid: worse.cid, age: 30, state: 'worse', approved } as const;
    const gated = modelWith({ ...codeSpec(), serving: { gate: {} } });
    const { status } = judged(gated, four({ ...stored, approves: 20, heldBack }));
    expect([status?.servedVersion?.age, status?.heldBack?.age]).toEqual([20, 30]);
  });

  it('is ready while it trains, without a Service or a condition Serving', () => {
    const model = judged(codeModel(), four({ age: 1 }));
    expect(states(model)).toEqual(['True Reconciled', 'True Reconciled']);
    expect(findCondition(model, 'Serving')).toBeUndefined();
    expect(model.status.serving).toEqual({ policy: 'best' });
  });

  it.each([
    [20, 'True Reconciled'],
    [120, 'False Stuck'],
  ])('has, after %i minutes without an update, the condition Learning %s', (minutes, state) => {
    const trainedAt = new Map([['uid-model', NOW - minutes * 60_000]]);
    const learners = four({ age: 1 }).map((one) => ({ ...one, received: { ...one.received!, trainedAt } }));
    expect(stateOf(judged(codeModel(), learners), 'Learning')).toBe(state);
  });

  const waitingFor = (reason: string) => [{ name: 'code', state: { waiting: { reason, message: 'not found' } } }];
  const unscheduled = [{ type: 'PodScheduled', status: 'False', message: '2 Insufficient nvidia.com/gpu.' }];
  it.each([
    ['remove resources.gpu', { phase: 'Pending', conditions: unscheduled }],
    ['cannot pull its image: not found', { phase: 'Pending', containerStatuses: waitingFor('ErrImagePull') }],
    ['correct podTemplate', { phase: 'Pending', containerStatuses: waitingFor('CreateContainerConfigError') }],
    ['or waits for uploaded code', { phase: 'Pending' }],
    ['exit code 127', exited(127)],
    ['Raise resources.limits.memory', exited(137, NOW, { reason: 'OOMKilled' })],
    ['was stopped: Preempted', { phase: 'Failed', message: 'Preempted' }],
    ['has not joined yet', { phase: 'Running' }],
  ])('waits for its pod with the words "%s"', (words, status) => {
    const model = judged(codeModel(), four(WAITING), started(fleet(codeModel()), status));
    expect(states(model)).toEqual(['False WaitingForCode', 'False WaitingForCode']);
    expect(messageOf(model, 'Ready')).toContain(words);
    expect(modelEvents(undefined, model.status).filter(({ type }) => type === 'Warning')).toEqual([]);
  });

  it('warns of the timeout of Kueue if its admitted pods do not start', () => {
    const queued = trainers.map(({ node }) =>
      trainer(node.metadata.name, { runtimes: [{ ...RUNTIME, queue: 'gpus' }] }),
    );
    const gated = started(worldOf({ trainers: queued }), { phase: 'Pending' });
    const admitted = { ...gated, pods: gated.pods.map((pod) => ({ ...pod, spec: { containers: [] } })) };
    expect(messageOf(judged(codeModel(), four(WAITING), gated), 'Learning')).not.toContain('waitForPodsReady');
    expect(messageOf(judged(codeModel(), four(WAITING), admitted), 'Learning')).toContain('waitForPodsReady');
  });

  it('stays ready while one pod is missing, and while it has a version to pull', () => {
    expect(states(judged(codeModel(), four({ age: 1 }, WAITING)))).toEqual(['True Reconciled', 'True Reconciled']);
    const waiting = judged(codeModel(), four({ ...STORED, ...WAITING }));
    expect(states(waiting)).toEqual(['True Reconciled', 'False WaitingForCode']);
  });

  it('is not learning while half of its validators wait for their pods', () => {
    const learners = [...four({ age: 1 }).slice(0, 2), ...four(WAITING).slice(2)];
    expect(stateOf(judged(codeModel(), learners), 'Learning')).toBe('False WaitingForCode');
  });

  it('has failed if its code says so, or if two pods in a row have ended', () => {
    const failed = judged(codeModel(), four({ problem: { reason: 'CodeFailed', message: 'KeyError: x' } }));
    expect(states(failed)).toEqual(['False CodeFailed', 'False CodeFailed']);
    expect(messageOf(failed, 'Ready')).toMatch(/^a: KeyError: x\nSee kubectl logs loans-a-\w+ -n garden -c code$/);
    const twice = started({ ...started(fleet(codeModel()), exited(1)), now: NOW + 10_000 }, exited(1));
    expect(stateOf(judged(codeModel(), four(WAITING), twice), 'Stalled')).toBe('True CodeFailed');
  });

  it.each([
    [{ runtime: 'jax' }, 'Or set code.runtime to torch.'],
    [{ upload: UPLOAD }, 'Set its allowCode to true'],
  ])('is refused with %j', (code, fix) => {
    const model = judged(codeModel(code), four(WAITING));
    expect(stateOf(model, 'Stalled')).toBe('True RuntimeRefused');
    expect(messageOf(model, 'Ready')).toContain(fix);
  });

  it('keeps a validator from leaving with the last copy of its upload', () => {
    const [own] = four({ upload: { cid: UPLOAD.cid, state: 'whole' } });
    const models = [codeModel({ upload: UPLOAD })];
    expect(uploadHandovers({ now: NOW, listening: true, models, own: own?.received, others: () => [] })).toHaveLength(
      1,
    );
  });
});

describe('the end of a run', () => {
  it('is recorded, reaches the charter, and deletes the pods', () => {
    const model = finished();
    expect(states(model)).toEqual(['True Reconciled', 'False RoundsCompleted']);
    expect(model.status.code).toEqual({ rounds: 20, finished: expect.any(String) });
    expect(charterCode(model)).toEqual({ tokenDigest: 'digest', isFinished: true });
    expect(verbs({ ...started(fleet(codeModel())), model })).toEqual(['delete', 'delete', 'delete', 'delete']);
  });

  const twice = (learners: readonly Learner[], model = codeModel()): Judged =>
    judged(judged(model, learners), learners);
  const silent = (...names: string[]) =>
    four(ENDED).map((one) => (names.includes(one.node) ? { ...one, received: undefined } : one));
  const lastWith = (report: Partial<ModelReport>) => four(ENDED, { ...STORED, ...report });

  it.each([
    ['is silent', silent('a'), 'a'],
    ['has no pod', lastWith(WAITING), 'd'],
    ['has code that fails', lastWith({ problem: { reason: 'CodeFailed', message: 'KeyError: x' } }), 'd'],
  ])('comes without a validator that %s, and names it', (_, learners, name) => {
    const model = judged(twice(learners), four(ENDED));
    expect(model.status.code?.leftOut).toEqual([name]);
    expect(states(twice(learners))).toEqual(['True Reconciled', 'False RoundsCompleted']);
    expect(messageOf(model, 'Learning')).toContain(`has ended without ${name},`);
    expect(verbs({ ...started(fleet(codeModel())), model })).toEqual(['delete', 'delete', 'delete', 'delete']);
  });

  it.each([
    ['a validator that still works', lastWith({ age: 19 })],
    ['a quorum', silent('a', 'b')],
  ])('waits for %s', (_, learners) => {
    expect(twice(learners).status.code?.finished).toBeUndefined();
  });

  it.each([
    ['TargetReached', { target: { metric: 'loss', value: '0.3' }, stopAtTarget: true }],
    ['EarlyStopped', { earlyStopping: {} }],
  ])('has the reason %s only once it is recorded, and until the spec changes', (reason, learning) => {
    const stopping = modelWith({ ...codeSpec(), learning });
    const early = { ...ENDED, age: 20, firstAge: 0, rounds: 50 };
    expect(stateOf(judged(stopping, four(early)), 'Learning')).toBe('False Pending');
    const model = twice(four(early), stopping);
    expect([stateOf(model, 'Learning'), verbs(fleet(model))]).toEqual([`False ${reason}`, []]);
    expect(verbs(fleet(edited(model, codeSpec())))).toHaveLength(4);
  });

  it('keeps the rounds of code that has finished early, when validators restart and know only the spec', () => {
    const model = twice(
      four({ ...ENDED, age: 6, firstAge: 0, rounds: 6, commonRounds: { round: 6, members: [] } }),
      modelWith(codeSpec({ rounds: 20 })),
    );
    const restarted = judged(model, four({ ...ENDED, age: 6, rounds: 20 }));
    expect(restarted.status.code).toMatchObject({ round: 6, rounds: 6 });
  });

  it('is undone, and the Model is not ready, as soon as no volume has the chunks of the version', () => {
    const { status, ...rest } = finished();
    const old = { ...status.version!, certifiedAt: new Date(NOW - 60_000).toISOString() };
    const learners = four({ ...ENDED, inventory: [] });
    const model = judged({ ...rest, status: { ...status, version: old } }, learners);
    expect([stateOf(model, 'Replicated'), stateOf(model, 'Ready')]).toEqual(['False VersionLost', 'False VersionLost']);
    expect(verbs(fleet(judged(model, learners)))).toHaveLength(4);
  });

  it('outlasts a restart of the validators, and so do the metrics', () => {
    const model = judged(finished(), four({ ...STORED, ...WAITING }));
    expect(states(model)).toEqual(['True Reconciled', 'False RoundsCompleted']);
    expect([model.status.loss, model.status.servedMetrics?.loss].map(Number)).toEqual([0.2, 0.2]);
    expect(verbs(fleet(model))).toEqual([]);
  });

  it('does not hold for more rounds, whatever validators say of the earlier spec', () => {
    const model = judged(edited(finished(), codeSpec({ rounds: 30 })), four(ENDED));
    expect(model.status.code).toEqual({ rounds: 30 });
    expect(charterCode(model)).toEqual({ tokenDigest: 'digest' });
    expect(verbs(fleet(model))).toHaveLength(4);
  });

  it('does not hold once the versions are lost', () => {
    const model = judged(finished(), four({ ...WAITING, inventory: [] }));
    expect(model.status.lostVersion?.age).toBe(20);
    expect(verbs(fleet(model))).toHaveLength(4);
  });

  it('does not hold with an earlier version in place of the lost one', () => {
    const { serves: __, ...earlier } = keeping([version(15)]);
    const learners = four({ ...earlier, inventory: [], hasEnded: true });
    const model = judged(judged(finished(), learners), learners);
    expect([model.status.version?.age, model.status.code?.finished]).toEqual([15, undefined]);
  });

  it('leads to the advice to send the code again after a loss', () => {
    const model = judged(finished(codeModel({ upload: UPLOAD })), four({ ...WAITING, inventory: [] }));
    expect(messageOf(model, 'Replicated')).toContain('send the code: murmur train my-app --name loans -n garden');
  });
});

describe('the rounds in the status', () => {
  const at = (age: number, more: Partial<ModelReport>) =>
    four({ ...STORED, age, firstAge: 0, commonRounds: { round: age - (more.firstAge ?? 0), members: [] }, ...more });
  const ofEighteen = () => judged(judged(codeModel(), at(18, { rounds: 18 })), at(18, { rounds: 18, hasEnded: true }));

  it('are those that were trained, although the last version has a higher number', () => {
    const { code } = judged(ofEighteen(), four({ ...STORED, age: 20 })).status;
    expect(code).toMatchObject({ round: 18, rounds: 18, firstAge: 0 });
    expect([15, 20].map((age) => roundOfVersion(code, age))).toEqual([15, 18]);
  });

  it('count anew with other code, and earlier versions keep theirs', () => {
    const changed = judged(edited(ofEighteen(), codeSpec({ config: { rate: '2' } })), four(WAITING));
    expect(changed.status.code?.round).toBeUndefined();
    const { code } = judged(changed, at(26, { rounds: 6, firstAge: 20, generation: 2 })).status;
    expect(code).toMatchObject({ round: 6, firstAge: 20 });
    expect([20, 25, 30].map((age) => roundOfVersion(code, age))).toEqual([18, 5, 6]);
  });

  it('go on with more rounds', () => {
    const longer = edited(ofEighteen(), codeSpec({ rounds: 30 }));
    const { code } = judged(longer, at(27, { rounds: 30, generation: 2 })).status;
    expect([20, 25].map((age) => roundOfVersion(code, age))).toEqual([18, 25]);
  });
});

describe('a stored run that has ended without its last version', () => {
  it('goes on', () => {
    const { status, ...model } = finished();
    const conditions = status.conditions?.map((one) =>
      one.type === 'Learning' ? { ...one, reason: 'VersionsRejected' } : one,
    );
    expect(verbs(fleet({ ...model, status }))).not.toContain('create');
    expect(verbs(fleet({ ...model, status: { ...status, conditions } }))).toContain('create');
  });
});

describe('the figures of a finished run', () => {
  const site = (node: string, loss?: number): Learner => {
    const metrics = (age: number) => (loss === undefined ? {} : { metrics: { loss: loss + age } });
    const { serves: _, ...stored } = keeping([version(20, metrics(0)), version(10, metrics(10))]);
    return validator(node, { ...ENDED, ...stored, loss: loss ?? null, site: { rows: 40 } });
  };
  const all = [site('a', 1), site('b', 8), site('c', 3)];
  const figuresOf = ({ status }: Judged) => [
    status.loss,
    status.bestVersion?.metrics?.loss,
    status.servedMetrics?.loss,
    ...status.versions!.map(({ metrics }) => metrics?.loss),
  ];

  it.each([
    ['has restarted', [site('a', 1), site('b'), site('c', 3)]],
    ['is silent', [site('a', 1), validator('b', undefined), site('c', 3)]],
    ['was removed', [site('a', 1), site('c', 3)]],
  ])('stay those of all sites when a validator %s', (_, rest) => {
    const model = judged(judged(codeModel(), all), all);
    expect(figuresOf(model)).toEqual(['4', '3', '3', '3', '13']);
    expect(figuresOf(judged(model, rest))).toEqual(figuresOf(model));
  });

  it('include a site that measures last', () => {
    const early = [site('a', 1), site('b'), site('c', 3)];
    expect(figuresOf(judged(judged(judged(codeModel(), early), early), all))).toEqual(['4', '3', '3', '3', '13']);
  });
});

describe('the sites of a run', () => {
  const site = { rows: 40, metrics: { dice: 0.123456789 } };

  it('stay in the status when the run is over, until the spec changes', () => {
    const told = four({ ...ENDED, site }, { ...ENDED, site: { ...site, endedAfter: 6 } });
    const model = judged(judged(judged(codeModel(), told), told), four(STORED));
    expect(model.status.code?.sites?.map(({ name, endedAfter }) => endedAfter ?? name)).toEqual(['a', 'b', 'c', 6]);
    expect(model.status.code?.sites?.[0]).toEqual({ name: 'a', rows: 40, metrics: { dice: '0.123457' } });
    expect(judged(edited(model, codeSpec({ rounds: 30 })), four(undefined)).status.code).not.toHaveProperty('sites');
  });

  it('fail it if the pulled file does not give the figure of one', () => {
    const told = four({ ...ENDED, site }, { ...ENDED, site: { ...site, mismatch: 'It lacks a.' } });
    const model = judged(judged(judged(codeModel(), told), told), four(STORED));
    expect([stateOf(model, 'Ready'), messageOf(model, 'Ready')]).toEqual(['False NotReproduced', 'd: It lacks a.']);
    expect(stateOf(model, 'Stalled')).toBe('True NotReproduced');
    const problems = problemsOf({ models: [model], fleets: [], nodes: [], shards: [] }, NOW);
    expect(problems.map(({ reason }) => reason)).toEqual(['NotReproduced']);
  });

  it.each([
    [{ gpu: { count: 1 } }, undefined, 'Unknown Pending'],
    [{ gpu: { count: 1 } }, true, 'True Reconciled'],
    [{ gpu: { count: 1 } }, false, 'False GpuNotUsed'],
    [{ limits: { 'amd.com/gpu': 1 } }, false, 'False GpuNotUsed'],
    [{}, false, undefined],
  ])('with the resources %j and usesGpu %s make BackendReady %s', (resources, usesGpu, expected) => {
    const withGpu = ['a', 'b', 'c', 'd'].map((name) => trainer(name, { runtimes: [{ ...RUNTIME, resources }] }));
    const reports = four({}, { site: usesGpu === undefined ? {} : { usesGpu } });
    const model = judged(codeModel(), reports, started(worldOf({ trainers: withGpu })));
    expect(findCondition(model, 'BackendReady') && stateOf(model, 'BackendReady')).toBe(expected);
    if (expected === 'False GpuNotUsed')
      expect(messageOf(model, 'BackendReady')).toMatch(/code of d .*LD_LIBRARY_PATH.*runtimeClassName: nvidia/);
  });

  it('warn of settings for a validator that does not exist', () => {
    const model = codeModel({ nodeConfig: [{ node: 'e', config: { path: 'e.csv' } }] });
    expect(judged(model, four({})).status.warnings).toEqual([expect.stringContaining('no effect for e')]);
  });
});

describe('common rounds of code that end without a result', () => {
  const common = (rounds = 20) => ({ ...codeSpec({ rounds }), learning: { commonRounds: {} } });
  const untrained = (more = {}) => ({
    commonRounds: { round: 0, members: [], endedUntrained: true as const, ...more },
  });
  const twice = (learners: readonly Learner[]): Judged => judged(judged(modelWith(common()), learners), learners);

  it.each([
    ['NothingTrained', untrained()],
    ['StoppedForHarm', untrained({ summed: { harmful: 3, stoppedForHarm: true } })],
  ])('free their pods, and keep the reason %s when the validators have closed the run', (reason, said) => {
    const pods = started(fleet(modelWith({ ...common(), learning: { commonRounds: {}, secureSum: true } })));
    const ended = judged(judged(pods.model, four(said)), four(said));
    const model = judged(ended, four({ hasEnded: true }));
    expect(verbs({ ...pods, model })).toEqual(Array(4).fill('delete'));
    expect(charterCode(model)?.isFinished).toBe(true);
    expect(states(model)).toEqual([`False ${reason}`, `False ${reason}`]);
    const problems = problemsOf({ models: [model], fleets: [], nodes: [], shards: [] }, NOW);
    expect(problems.map((one) => one.reason)).toEqual([reason]);
  });

  it('are not ended by the word of one validator', () => {
    expect(twice(four({}, untrained())).status.code).not.toHaveProperty('finished');
  });

  it('begin anew with another spec', () => {
    const model = judged(edited(twice(four(untrained())), common(30)), four({ ...untrained(), generation: 1 }));
    expect(verbs(fleet(model))).toContain('create');
  });
});
