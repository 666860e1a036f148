import { Registry } from 'prom-client';
import { describe, expect, it } from 'vitest';
import { findCondition, Model, ModelShard, type ModelStatus, ValidatorNode } from '../../../../src/api/index.ts';
import type { ModelReport } from '../../../../src/network/overlay/index.ts';
import { operatorMetrics } from '../../../../src/operator/context/metrics.ts';
import { modelEvents } from '../../../../src/operator/model/events.ts';
import { isOnServersAlone, learnersOf } from '../../../../src/operator/model/learners.ts';
import { type Learner, type ModelWorld, modelStatus } from '../../../../src/operator/model/status.ts';
import { nodeStatus } from '../../../../src/operator/node/status.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { Cluster, NOW, nodeOf, receivedReport } from '../cluster.ts';

const UID = 'uid-model';
const API = 'murmuration.dev/v1alpha1';
const pinned = (letter: string) => ({
  commit: letter.repeat(40),
  license: 'apache-2.0',
  files: [{ path: 'model.safetensors', bytes: 90e6, digest: `sha256:${letter.repeat(64)}` }],
});
const [PIN, MOVED] = [pinned('a'), pinned('b')];
const BASE = { cid: `bafy${'b'.repeat(55)}`, bytes: 90e6, chunks: 90, layerStarts: [0, 50] };
const STORED = { pretrained: { ...PIN, base: BASE } };
const HOLDING = { pretrained: { base: BASE }, serves: BASE.cid };
const CLAIM = { architecture: { pretrained: { claim: { claimName: 'models' } } } };
const HEAD = { task: 'classification', data: { source: { configMap: { name: 'songs' } }, text: ['text'] } };

const model = (status?: ModelStatus, spec: object = {}): Model => ({
  ...Model.parse({
    apiVersion: API,
    kind: 'Model',
    metadata: { name: 'songs', namespace: 'garden', uid: UID, generation: 1 },
    spec: { task: 'embedding', architecture: { pretrained: { hub: 'birds/songs' } }, shards: { count: 1 }, ...spec },
  }),
  ...(status === undefined ? {} : { status }),
});

type Said = Partial<ModelReport> | undefined;
/** Validators a, b, c and so on; undefined is a silent one. */
const validators = (said: readonly Said[], ofValidator: object = { manifests: 2 }): readonly Learner[] =>
  said.map((more, at) => {
    const node = 'abcd'.charAt(at);
    const base = receivedReport(node, NOW);
    const models = [{ uid: UID, generation: 1, age: 0, loss: null, accuracy: null, divergence: null, ...more }];
    const received = more && { ...base, report: { ...base.report, ...ofValidator, models }, trainedAt: new Map() };
    return { node, weight: 1, leaving: false, received };
  });
const all = (said: Said): readonly Said[] => [said, said, said, said];
const lists = (pin: typeof PIN): Said => ({ pretrained: { pin } });
const fails = (reason: string): Said => ({ problem: { reason, message: 'Fix it.' } });

function shard(reason: string): ModelShard {
  const condition = { status: reason === 'Reconciled' ? 'True' : 'False', reason, message: 'Add validators.' };
  const conditions = ['Ready', 'FullyReplicated'].map((type) => ({ type, ...condition, lastTransitionTime: '' }));
  const spec = { modelRef: { name: 'songs' }, index: 0, of: 1, replicas: 3 };
  const parsed = ModelShard.parse({ apiVersion: API, kind: 'ModelShard', metadata: { name: 'songs-0' }, spec });
  return { ...parsed, status: { conditions } } as ModelShard;
}

const worldOf = (of: Model, said: readonly Said[], more: Partial<ModelWorld> = {}): ModelWorld => ({
  ...{ model: of, now: NOW, learners: validators(said), shards: [shard('Reconciled')] },
  ...{ version: undefined, listening: true, curve: [], ...more },
});
const judge = (...args: Parameters<typeof worldOf>): ModelStatus => modelStatus(worldOf(...args));
function ready(status: ModelStatus): string {
  const condition = findCondition({ status }, 'Ready');
  return `${condition?.status} ${condition?.reason}: ${condition?.message}`;
}

describe('the pin of a pretrained model', () => {
  it('needs more than half of the stake', () => {
    expect(judge(model(), [lists(PIN), lists(PIN), {}, undefined]).pretrained).toBeUndefined();
    expect(judge(model(), [lists(MOVED), lists(PIN), lists(PIN), lists(PIN)]).pretrained).toEqual(PIN);
  });

  it.each([
    ['the branch has moved', lists(MOVED)],
    ['a new operator has no reports', undefined],
    ['the hub sends other bytes', fails('PretrainedDigestMismatch')],
  ])('stays when %s', (_, said) => {
    expect(judge(model({ pretrained: PIN }), all(said)).pretrained).toEqual(PIN);
  });

  it('is made again if the folder in a claim has changed before anybody stored it', () => {
    const changed = fails('PretrainedDigestMismatch');
    const dropped = judge(model({ pretrained: PIN }, CLAIM), all(changed));
    expect(dropped.pretrained).toBeUndefined();
    expect(modelEvents({ pretrained: PIN }, dropped).map(({ reason }) => reason)).toContain('Unpinned');
    expect(judge(model(dropped, CLAIM), all(lists(MOVED))).pretrained).toEqual(MOVED);
    expect(judge(model({ pretrained: PIN }, CLAIM), [HOLDING, changed, changed, changed]).pretrained).toEqual(PIN);
    expect(judge(model(STORED, CLAIM), all(changed)).pretrained).toEqual(STORED.pretrained);
  });

  it('is missing with a reason and a fix if validators disagree', () => {
    expect(ready(judge(model(), [PIN, PIN, MOVED, MOVED].map(lists)))).toMatch(
      /^False PretrainedDigestMismatch: .* a and c .*architecture\.pretrained\.revision/,
    );
  });
});

describe('the base of a pretrained model', () => {
  it('needs more than half of the stake, and then never changes', () => {
    const before = model({ pretrained: PIN });
    expect(judge(before, [HOLDING, HOLDING, {}, {}]).pretrained?.base).toBeUndefined();
    const status = judge(before, [HOLDING, HOLDING, HOLDING, {}]);
    expect(status.pretrained?.base).toEqual(BASE);
    const other = { pretrained: { base: { ...BASE, chunks: 1 } } };
    expect(judge(model(status), all(other)).pretrained?.base).toEqual(BASE);
  });

  it.each([{}, HEAD])('shows the progress of its download, while others cannot reach the hub', (spec) => {
    const gets = (from: 'hub' | 'peers', bytes: number): Said => ({
      pretrained: { download: { from, bytes, of: 90e6 } },
    });
    const status = judge(model({ pretrained: PIN }, spec), [
      gets('peers', 0),
      gets('hub', 36e6),
      fails('HubUnreachable'),
    ]);
    expect(status.pretrained?.download).toEqual({ source: 'hub', bytes: 36e6, total: 90e6, summary: '40 % of 90 MB' });
    expect(ready(status)).toBe('False Downloading: Getting the pretrained model from the hub: 40 % of 90 MB.');
  });

  it('has one event when it is pinned, and one when it is stored', () => {
    const first = judge(model(), all(lists(PIN)));
    const second = judge(model(first), all(HOLDING));
    expect(modelEvents(undefined, first)).toContainEqual(
      expect.objectContaining({ reason: 'Pinned', note: expect.stringContaining('(90 MB) of commit aaa') }),
    );
    expect(modelEvents(first, second).map(({ reason }) => reason)).toEqual([
      'Ready',
      'Replicated',
      'Serving',
      'Stored',
    ]);
    expect(modelEvents(second, judge(model(second), all(HOLDING), { now: NOW + 1000 }))).toEqual([]);
  });

  it.each([{}, HEAD])('is missing with the problem of a validator', (spec) => {
    expect(ready(judge(model(undefined, spec), all(fails('HubUnreachable'))))).toBe('False HubUnreachable: a: Fix it.');
    const full = validators(all({}), { manifests: 2, problems: [{ reason: 'VolumeFull', message: 'Enlarge it.' }] });
    expect(ready(judge(model(undefined, spec), [], { learners: full }))).toBe('False VolumeFull: a: Enlarge it.');
  });

  it('is not the version of a Model that is trained', () => {
    const status = judge(model(STORED, HEAD), all({ ...HOLDING, loss: 1, serves: 'training' }));
    expect([status.ready, status.version]).toEqual(['yes', undefined]);
  });
});

describe('a Model without data', () => {
  it('has its base as version, and nothing about training', () => {
    const status = judge(model(STORED), all(HOLDING));
    expect(status).toMatchObject({
      ready: 'yes',
      version: { cid: BASE.cid, chunks: 90 },
      servedVersion: { cid: BASE.cid },
    });
    expect(status.conditions?.map(({ type }) => type)).toEqual([
      'Ready',
      'Replicated',
      'Serving',
      'Reconciling',
      'Stalled',
    ]);
    expect([status.updates, status.faultTolerance, status.observedData, status.warnings]).toEqual(all(undefined));
  });

  it('needs neither a quorum nor the hub, but memory', () => {
    expect(judge(model(STORED), [HOLDING, fails('HubUnreachable'), undefined, undefined]).ready).toBe('yes');
    expect(judge(model(STORED), [HOLDING, fails('InsufficientMemory')]).ready).toContain('InsufficientMemory');
  });

  it.each(['InProgress', 'UnderReplicated', 'CapacityExceeded'])('is not ready while a shard is %s', (reason) => {
    expect(ready(judge(model(STORED), all(HOLDING), { shards: [shard(reason)] }))).toContain(`False ${reason}`);
  });

  it('is not ready until a validator serves it', () => {
    expect(ready(judge(model(STORED), all({})))).toMatch(/^False Pending/);
  });

  it('has the reason why no validator serves it in Serving too, which an alert watches', () => {
    const status = judge(model(STORED), all(fails('InsufficientMemory')));
    expect(findCondition({ status }, 'Serving')).toMatchObject({ status: 'False', reason: 'InsufficientMemory' });
  });

  it('has no metrics on which alerts about training and votes could fire', async () => {
    const registry = new Registry();
    const world = worldOf(model(STORED), [HOLDING, undefined, undefined]);
    operatorMetrics(registry).observeModel(world, modelStatus(world));
    expect(await registry.metrics()).not.toMatch(/^murmuration_model_(updates|quorum_bool)\{/m);
  });

  it('warns of settings for training', () => {
    const status = judge(model(STORED, { learning: { batchSize: 8 } }), all(HOLDING));
    expect(status.warnings).toEqual([expect.stringMatching(/^learning.batchSize has no effect/)]);
  });

  it('does not make a validator look stuck', () => {
    const received = validators([HOLDING])[0]?.received;
    const cluster = new Cluster();
    cluster.put(nodeOf('a') as never);
    const world = cluster.nodeWorld('a', { received })!;
    const status = nodeStatus(world, new Map(), new Map([[UID, 'NoData']]));
    expect(findCondition({ status }, 'Learning')).toMatchObject({ status: 'False', reason: 'Reconciled' });
  });

  it.each([
    ['embedding', {}, 'embeddings'],
    ['generation', {}, 'completions'],
    ['generation', { chat: true } as const, 'chat/completions'],
    ['classification', {}, 'models/songs:predict'],
  ])('for %s has the URL of its route', (task, pretrained, route) => {
    const { serving } = judge(model(STORED, { task }), all({ pretrained }));
    expect(serving?.url).toBe(`http://songs-serving.garden.svc:8080/v1/${route}`);
  });
});

it('is pinned by servers and ready without shards, but only in a network without validators', () => {
  const server = nodeOf('a', { role: 'server' });
  const among = (nodes: readonly object[], of: Model, said: Said) => {
    const status = { conditions: [{ type: 'PodReady', status: 'True' }] };
    const all = nodes.map((node) => ({ ...ValidatorNode.parse(node), status }) as ValidatorNode);
    const heard = learnersOf(
      effectiveSpec(of),
      all,
      (name) => validators([said]).find(({ node }) => node === name)?.received,
    );
    return judge(of, [], { ...heard, shards: [], hasNoShards: isOnServersAlone(effectiveSpec(of), all) });
  };
  expect(among([server], model(), lists(PIN)).pretrained).toEqual(PIN);
  expect(ready(among([server], model(STORED), HOLDING))).toMatch(/^True/);
  expect(among([server, nodeOf('b')], model(), lists(PIN)).pretrained).toBeUndefined();
});

it('gives the estimate of the smallest validator that a stage fits on, and keeps it while all are silent', () => {
  const sizes = { memoryBytes: 3, diskBytes: 4, storageBytes: 5 };
  const said = [{ stages: 1 }, { stages: 3 }, {}].map((more) => ({ estimate: { ...sizes, ...more } }));
  const status = judge(model({ pretrained: PIN }), said);
  expect(status.pretrained?.estimate).toEqual({ ...sizes, stages: 3 });
  expect(judge(model(status), [undefined]).pretrained).toEqual(status.pretrained);
});
