import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { type ModelShard, ModelSpec } from '../../../../src/api/index.ts';
import type { Pod } from '../../../../src/lib/kube/index.ts';
import { MAX_MODEL_LABELS } from '../../../../src/network/membership/index.ts';
import { generateStakeKey, publicKeyOf } from '../../../../src/network/trust/index.ts';
import { MAX_MODELS_BYTES } from '../../../../src/operator/model/charter-room.ts';
import {
  charterContent,
  contentDigest,
  dialable,
  type NetworkWorld,
  planCharter,
  probeSeed,
} from '../../../../src/operator/network/plan.ts';
import { relevant } from '../../../../src/operator/watch/watched.ts';
import { LOAN_DATA } from '../../ml/data/own/loans.ts';
import { Cluster, NOW, nodeOf, reportOf } from '../cluster.ts';

/** The generator of secp256k1. */
const STAKE_KEY = '0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798';
const cluster = new Cluster();
const validator = (name: string, change: object = {}, metadata: object = {}) => {
  const status = { peerId: `peer-${name}`, stake: { publicKey: `02${'0'.repeat(64)}`, reserved: true }, ...change };
  const node = cluster.put({ ...nodeOf(name), status } as never) as never as NetworkWorld['nodes'][number]['node'];
  return { node: { ...node, metadata: { ...node.metadata, ...metadata } }, pod: undefined, hasOwnKey: true };
};
const model = cluster.put({
  apiVersion: 'murmuration.dev/v1alpha1',
  kind: 'Model',
  metadata: { name: 'digits', namespace: 'garden' },
  spec: { data: { source: { builtin: 'digits' }, classes: 10 } },
} as never) as never as NetworkWorld['models'][number];
const shard = (index: number, holders: readonly string[]): ModelShard =>
  ({
    metadata: { name: `digits-${index}` },
    spec: { modelRef: { name: 'digits' }, index, of: 2 },
    status: { holders: holders.map((node) => ({ node, state: 'Verified', chunks: 1 })) },
  }) as never;

const world = (change: Partial<NetworkWorld> = {}): NetworkWorld => ({
  network: 'garden/default',
  nodes: [validator('a'), validator('b')],
  models: [model],
  shards: [shard(0, ['a', 'b']), shard(1, ['b'])],
  operator: 'peer-operator',
  recordedContent: undefined,
  recorded: undefined,
  voters: {
    reportOf: () => undefined,
    isStopped: () => false,
    lastVoteOf: () => undefined,
    isConvicted: () => false,
    isListening: true,
  },
  recordedSeq: 0,
  peerSeq: 0,
  users: [],
  nowSeconds: NOW / 1000,
  ...change,
});

it('gives a validator a factor from its score, but not in its first hour', () => {
  const createdBefore = (minutes: number) => ({ creationTimestamp: new Date(NOW - minutes * 60_000).toISOString() });
  const nodes = [validator('a', {}, createdBefore(60)), validator('b', {}, createdBefore(59))];
  const plan = planCharter(world({ nodes, scoreOf: () => 0.1 }));
  expect(plan.say === 'charter' && plan.content.members.map(({ factor }) => factor)).toEqual([
    undefined,
    80,
    undefined,
  ]);
});

describe('the members of a charter', () => {
  /** @param reason of PodReady, if the fleet is scaled to zero */
  const inFleet = (name: string, reason?: string) =>
    validator(
      name,
      { conditions: [{ type: 'PodReady', status: 'False', reason }] },
      {
        labels: { 'murmuration.dev/fleet': name.split('-')[0] },
        annotations: reason === undefined ? {} : { 'murmuration.dev/scaled-to-zero': 'true' },
      },
    );

  it.each([
    ['lack a fleet that has stopped', 'ScaledToZero', 'b-0'],
    ['include all of a fleet that is still stopping', 'InProgress', 'a-0 a-1 b-0'],
    ['include all of a fleet that begins to start again', undefined, 'a-0 a-1 b-0'],
    ['lack the stopped ones of a fleet that waits for a lost node', 'NodeLost', 'a-1 b-0'],
  ])('%s', (_, reason, names) => {
    const nodes = [inFleet('a-0', 'ScaledToZero'), inFleet('a-1', reason), inFleet('b-0')];
    const { members } = charterContent(world({ nodes }));
    expect(members.map(({ name }) => name).join(' ')).toBe(`operator ${names}`);
  });
});

describe('a pretrained model in a charter', () => {
  const pin = { commit: 'abc', files: [{ path: 'config.json', bytes: 1, digest: `sha256:${'a'.repeat(64)}` }] };
  const base = { cid: 'bafybase', bytes: 1, chunks: 1, layerStarts: [] };
  const version = { ...base, short: 'bafy', age: 0, certifiedAt: new Date(NOW).toISOString() };
  const spec = ModelSpec.parse({ architecture: { pretrained: { hub: 'birds/songs' } } });

  it('has its pin and its base, but no votes without data', () => {
    const stored = { ...model, spec, status: { version, pretrained: { ...pin, base } } };
    const voters = { ...world().voters, reportOf: () => ({ ...reportOf('a', NOW), votes: 2 }) };
    const nodes = [validator('a', { stake: { publicKey: STAKE_KEY, reserved: true } })];
    const plan = planCharter(
      world({ models: [{ ...model, metadata: { name: 'a', uid: 'a' } }, stored], nodes, voters }),
    );
    const [trained, pretrained] = plan.say === 'charter' ? plan.content.models : [];
    expect(trained?.voting).toBeDefined();
    expect(pretrained).toMatchObject({ pin, base });
    expect([pretrained?.voting, pretrained?.certified]).toEqual([undefined, undefined]);
  });

  it('needs a new charter for its pin and its base, but not for progress', () => {
    const download = { source: 'hub', bytes: 0, total: 1, summary: '' } as const;
    const statuses = [{}, pin, { ...pin, download }, { ...pin, base }];
    const seen = statuses.map((pretrained) =>
      JSON.stringify(relevant.charter({ ...model, spec, status: { pretrained } })),
    );
    expect(seen.map((one) => seen.indexOf(one))).toEqual([0, 1, 1, 3]);
  });
});

describe('the plan of a charter', () => {
  it('plans nothing if the content is unchanged, in whatever order', () => {
    const recordedContent = contentDigest(charterContent(world()));
    const { nodes, shards } = world();
    fc.assert(
      fc.property(
        fc.shuffledSubarray([...nodes], { minLength: 2 }),
        fc.shuffledSubarray([...shards], { minLength: 2 }),
        (shuffledNodes, shuffledShards) => {
          const same = world({ nodes: shuffledNodes, shards: shuffledShards, recordedContent, recordedSeq: 4 });
          expect(planCharter(same)).toMatchObject({ say: 'nothing' });
        },
      ),
    );
  });

  it('says since when a stake key may be in use, and 0 for one that may be older than its ValidatorNode', () => {
    const created = '2026-12-01T00:00:00Z';
    const sinceOf = (hasOwnKey: boolean) => {
      const nodes = [{ ...validator('a', {}, { creationTimestamp: created }), hasOwnKey }];
      return charterContent(world({ nodes })).members[1]?.since;
    };
    expect(sinceOf(true)).toBe(Date.parse(created) / 1000);
    expect(sinceOf(false)).toBe(0);
  });

  describe('for a model with a certified version', () => {
    const certifiedAt = (age: number) => ({ ...model, status: { version: { cid: `bafy${age}`, age } } }) as never;
    /** The world after a charter was recorded at NOW for a model in this state. */
    const recordedWith = (before: NetworkWorld['models'][number], change: Partial<NetworkWorld>) => {
      const content = charterContent(world({ models: [before] }));
      const recorded = { seq: 4, issuedAt: NOW / 1000, models: content.models, sets: new Map() };
      return world({ recordedContent: contentDigest(content), recorded, recordedSeq: 4, ...change });
    };
    const naming = (age: number) => ({ content: { models: [{ certified: { version: `bafy${age}`, age } }] } });

    it('names the first version at once', () => {
      expect(planCharter(recordedWith(model, { models: [certifiedAt(100)] }))).toMatchObject(naming(100));
    });

    it('names later versions every hour, or when something else changes', () => {
      const later = recordedWith(certifiedAt(100), { models: [certifiedAt(200)] });
      const at = (seconds: number) => planCharter({ ...later, nowSeconds: NOW / 1000 + seconds });
      expect(at(3599)).toMatchObject({ say: 'nothing' });
      expect(at(3600)).toMatchObject(naming(200));
      expect(planCharter({ ...later, nodes: [...later.nodes, validator('c')] })).toMatchObject(naming(200));
    });

    it('plans nothing while there is no newer version', () => {
      const same = recordedWith(certifiedAt(100), { models: [certifiedAt(100)], nowSeconds: NOW / 1000 + 7200 });
      expect(planCharter(same)).toMatchObject({ say: 'nothing' });
    });
  });

  it('increases the number by one, and continues above a higher one that peers have', () => {
    expect(planCharter(world({ recordedSeq: 4 }))).toMatchObject({ seq: 5, overtaken: false });
    const recordedContent = contentDigest(charterContent(world()));
    expect(planCharter(world({ recordedContent, recordedSeq: 4, peerSeq: 9 }))).toMatchObject({
      seq: 10,
      overtaken: true,
    });
  });

  it('contains only validators with a recorded peer id and a reserved stake key', () => {
    const nodes = [
      validator('a'),
      validator('b', { peerId: undefined }),
      validator('c', { stake: { publicKey: '02', reserved: false } }),
    ];
    expect(charterContent(world({ nodes })).members.map(({ name }) => name)).toEqual(['operator', 'a']);
  });

  it('removes a deleted validator when its pod stops, not before', () => {
    const going = validator('b', {}, { deletionTimestamp: '2026-11-21T12:00:00Z' });
    const up = { metadata: { name: 'b' } } as Pod;
    const stopping = { metadata: { name: 'b', deletionTimestamp: '2026-11-21T12:00:00Z' } } as Pod;
    const members = (pod: Pod | undefined) =>
      charterContent(world({ nodes: [validator('a'), { ...going, pod }] })).members.map(({ name }) => name);
    expect(members(up)).toEqual(['operator', 'a', 'b']);
    expect(members(stopping)).toEqual(['operator', 'a']);
    expect(members(undefined)).toEqual(['operator', 'a']);
  });

  it('contains each peer id once, for the validator that had it first', () => {
    const first = validator('z', { peerId: 'twin' }, { creationTimestamp: '2026-01-01T00:00:00Z' });
    const second = validator('a', { peerId: 'twin' }, { creationTimestamp: '2026-01-02T00:00:00Z' });
    expect(charterContent(world({ nodes: [second, first] })).members.map(({ name }) => name)).toEqual([
      'operator',
      'z',
    ]);
  });

  it('names holders by peer id, and only members', () => {
    const shards = [shard(0, ['b', 'a', 'gone'])];
    expect(charterContent(world({ shards })).placements).toEqual([
      { model: model.metadata.uid, index: 0, of: 2, holders: ['peer-a', 'peer-b'] },
    ]);
  });

  it('leaves out a model that is too large, with its shards, and contains the others', () => {
    const layers = [{ class_name: 'Dense', config: { note: 'x'.repeat(MAX_MODELS_BYTES) } }];
    const { metadata, spec } = model;
    const huge = {
      ...model,
      metadata: { ...metadata, name: 'huge', uid: 'huge' },
      spec: { ...spec, architecture: { layers } },
    };
    const content = charterContent(world({ models: [huge as never, model] }));
    expect(content.models.map(({ name }) => name)).toEqual(['digits']);
    const alone = charterContent(
      world({ models: [{ ...huge, metadata: { ...huge.metadata, name: 'digits' } } as never] }),
    );
    expect([alone.models, alone.placements]).toEqual([[], []]);
  });

  it('contains a limited number of sorted labels of a model, and changes when they do', () => {
    const labelled = (labels: Record<string, string>) =>
      world({ models: [{ ...model, metadata: { ...model.metadata, labels } } as never] });
    const [carried] = charterContent(labelled({ team: 'vision', stage: 'production' })).models;
    expect(Object.entries(carried?.labels ?? {})).toEqual([
      ['stage', 'production'],
      ['team', 'vision'],
    ]);
    expect(charterContent(labelled({})).models[0]).not.toHaveProperty('labels');
    const many = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`label-${i + 10}`, '']));
    expect(Object.keys(charterContent(labelled(many)).models[0]?.labels ?? {})).toHaveLength(MAX_MODEL_LABELS);
    const recordedContent = contentDigest(charterContent(labelled({ team: 'vision' })));
    const told = { recordedContent, recordedSeq: 4 };
    expect(planCharter({ ...labelled({ team: 'vision' }), ...told })).toMatchObject({ say: 'nothing' });
    expect(planCharter({ ...labelled({ team: 'sound' }), ...told })).toMatchObject({ say: 'charter', seq: 5 });
  });

  it('gives every model a probe seed that fits 31 bits and depends on its uid alone', () => {
    fc.assert(
      fc.property(fc.uuid(), (uid) => {
        expect(probeSeed(uid)).toBe(probeSeed(uid));
        expect(probeSeed(uid)).toBeGreaterThanOrEqual(0);
        expect(probeSeed(uid)).toBeLessThan(2 ** 31);
      }),
    );
  });

  it('dials running pods by IP, also by IPv6', () => {
    const pod = (podIP: string): Pod => ({ metadata: { name: 'x' }, status: { phase: 'Running', podIP } }) as Pod;
    const nodes = [
      { ...validator('a'), pod: pod('10.0.0.7') },
      { ...validator('b'), pod: pod('fd00::7') },
    ];
    expect(Object.fromEntries(dialable({ nodes }))).toEqual({
      'peer-a': '/ip4/10.0.0.7/tcp/4001',
      'peer-b': '/ip6/fd00::7/tcp/4001',
    });
  });
});

describe('users', () => {
  const peer = (n: number) =>
    `12D3KooW${String.fromCharCode(65 + Math.floor(n / 50))}${'abcdefghijkmnopqrstuvwxyzABCDEFGHJKLMNPQRSTUVWXYZ1'[n % 50]}${'a'.repeat(42)}`;
  const hour = 3600 * 1000;
  const entry = (n: number, data: object = {}, metadata: object = {}): NetworkWorld['users'][number] => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: {
      name: `user-${n}`,
      creationTimestamp: new Date(NOW - 2000 * hour + n * hour).toISOString(),
      ...metadata,
    } as never,
    data: { peerId: peer(n), name: `user-${n}`, notAfter: new Date(NOW + hour).toISOString(), ...data },
  });
  const usersIn = (users: NetworkWorld['users'], change: Partial<NetworkWorld> = {}) =>
    charterContent(world({ users, ...change })).members.filter(({ role }) => role === 'user');

  it('are members until the end of their membership, without stake or address', () => {
    const until = NOW / 1000 + 3600;
    expect(usersIn([entry(1)])).toEqual([
      { peerId: peer(1), name: 'user-1', stakeKey: '', weight: 0, role: 'user', notAfter: until, addresses: [] },
    ]);
    expect(usersIn([entry(1)], { nowSeconds: until - 1 })).toHaveLength(1);
    expect(usersIn([entry(1)], { nowSeconds: until })).toEqual([]);
    expect(usersIn([entry(1, {}, { deletionTimestamp: '2026-11-21T12:00:00Z' })])).toEqual([]);
  });

  it('need no new charter while nothing changes, whatever their order', () => {
    const users = [entry(1), entry(2), entry(3)];
    const recordedContent = contentDigest(charterContent(world({ users })));
    const same = world({ users: users.toReversed(), recordedContent, recordedSeq: 4, nowSeconds: NOW / 1000 + 60 });
    expect(planCharter(same)).toMatchObject({ say: 'nothing' });
    const over = world({ users, recordedContent, recordedSeq: 4, nowSeconds: NOW / 1000 + 7200 });
    expect(planCharter(over)).toMatchObject({ say: 'charter', seq: 5 });
  });

  it.each([
    ['no peer id', { peerId: 'somebody' }],
    ['no end', { notAfter: 'never' }],
    ['a name that moves a cursor', { name: '\u001b[2J' }],
  ])('with %s are ignored', (_, data) => {
    expect(usersIn([entry(1, data), entry(2)]).map(({ peerId }) => peerId)).toEqual([peer(2)]);
  });

  it('cannot replace a validator by its peer id or its name', () => {
    const nodes = [validator('a', { peerId: peer(1) })];
    const { members, placements } = charterContent(world({ nodes, users: [entry(1), entry(2, { name: 'a' })] }));
    expect(members.filter(({ peerId }) => peerId === peer(1)).map(({ role }) => role)).toEqual(['validator']);
    expect(placements[0]?.holders).toEqual([peer(1)]);
  });

  it('are at most 256, the oldest first', () => {
    const users = Array.from({ length: 300 }, (_, n) => entry(n));
    const letIn = usersIn(users.toReversed());
    expect(letIn).toHaveLength(256);
    expect(letIn.map(({ peerId }) => peerId)).not.toContain(peer(299));
    expect(letIn.map(({ peerId }) => peerId)).toContain(peer(0));
  });
});

describe('the charter of a model whose version is lost', () => {
  const lostVersion = {
    cid: 'bafyold',
    short: 'x',
    age: 5000,
    certifiedAt: '2026-11-01T00:00:00Z',
    lostAt: '2026-11-02T00:00:00Z',
  };
  const certified = { version: 'bafyold', age: 5000 };
  const voting = [{ from: 0, set: 'a'.repeat(64) }];
  const fresh = validator('a', {}, { creationTimestamp: '2026-11-03T00:00:00Z' });
  const planned = (nodes: NetworkWorld['nodes'], named: object = { certified }) => {
    const recorded = {
      seq: 4,
      issuedAt: NOW / 1000,
      sets: new Map(),
      models: [{ uid: model.metadata.uid ?? '', voting, ...named }],
    };
    const plan = planCharter(world({ nodes, models: [{ ...model, status: { lostVersion } }], recorded }));
    const [first] = plan.say === 'charter' ? plan.content.models : [];
    return [first?.certified, first?.voting];
  };

  it('lets validators with new keys start at the first height, once', () => {
    expect(planned([fresh])).toEqual([undefined, undefined]);
    expect(planned([fresh], {})).toEqual([undefined, voting]);
  });

  it('remembers the loss of a Model after its status has forgotten it', () => {
    const { models: recordedModels } = charterContent(world({ models: [{ ...model, status: { lostVersion } }] }));
    const { models } = charterContent(world({ models: [model], recordedModels }));
    expect(models[0]?.lostAt).toBe(Date.parse(lostVersion.lostAt) / 1000);
  });

  it('says that the version it names is lost, so that nobody waits for it', () => {
    const isLost = (nodes: NetworkWorld['nodes']) =>
      charterContent(world({ nodes, models: [{ ...model, status: { lostVersion } }] })).models[0]?.isLost;
    expect([isLost([{ ...validator('b'), hasOwnKey: false }]), isLost([fresh])]).toEqual([true, undefined]);
  });

  it('names the lost version while a key may have voted before (invariant 9)', () => {
    expect(planned([])).toEqual([certified, voting]);
    expect(planned([fresh, { ...validator('b'), hasOwnKey: false }])).toEqual([certified, voting]);
  });
});

it.each([{}, { version: 'latest' }, { version: '900' }, { gate: {} }])(
  'names the best version by own probes with serving %j, and needs no new charter for each one',
  (serving) => {
    const contentWith = (data: object, age: number) => {
      const spec = ModelSpec.parse({ data, serving, learning: { earlyStopping: {} } });
      const bestVersion = { cid: `bafy${age}`, short: 'x', age, updates: age };
      return charterContent(world({ models: [{ ...model, spec, status: { bestVersion } }] }));
    };
    expect(contentWith(LOAN_DATA, 700).models[0]?.best).toEqual({ version: 'bafy700', age: 700 });
    expect(contentDigest(contentWith(LOAN_DATA, 800))).toBe(contentDigest(contentWith(LOAN_DATA, 700)));
    expect(contentWith({ source: { builtin: 'digits' } }, 700).models[0]).not.toHaveProperty('best');
  },
);

describe('servers and selectors', () => {
  const keyed = (name: string) =>
    validator(
      name,
      { stake: { publicKey: publicKeyOf(generateStakeKey()), reserved: true } },
      { labels: { pool: name, team: 'birds' } },
    );
  const nodes = [keyed('a'), keyed('b')];
  function planned(change: Partial<NetworkWorld>) {
    const voters = { ...world().voters, reportOf: () => ({ ...reportOf('a', NOW), votes: 2 }) };
    const plan = planCharter(
      world({ nodes, voters, recorded: { seq: 1, issuedAt: 0, models: [], sets: new Map() }, ...change }),
    );
    if (plan.say !== 'charter') throw new Error('no charter is planned');
    return plan;
  }

  it('adds a server to the members, and changes nothing else', () => {
    const web = validator('web', { stake: undefined });
    const server = { ...web, node: { ...web.node, spec: { ...web.node.spec, role: 'server' as const } } };
    const { content } = planned({});
    const added = expect.objectContaining({ name: 'web', role: 'server', stakeKey: '', weight: 0 });
    expect(planned({ nodes: [...nodes, server] }).content).toEqual({
      ...content,
      members: [...content.members, added],
    });
  });

  it('lets only the selected trainers vote, and publishes only the labels that select them', () => {
    const spec = { ...model.spec, learning: { ...model.spec.learning, validatorSelector: { pool: 'b' } } };
    const { content, sets } = planned({ models: [{ ...model, spec }] });
    expect(content.members.map(({ labels }) => labels)).toEqual([undefined, undefined, { pool: 'b' }]);
    expect([...sets.values()]).toMatchObject([{ voters: [{ stakeKey: content.members[2]?.stakeKey }] }]);
  });
});

it('tells all pods how the ValidatorNodes write their own files', () => {
  const mapping = { columns: [{ name: 'weight', factor: '0.5' }] };
  const withData = (name: string, data?: object) => {
    const one = validator(name);
    return { ...one, node: { ...one.node, spec: { ...one.node.spec, data } } } as typeof one;
  };
  const own = { ...model, spec: ModelSpec.parse({ data: LOAN_DATA }) };
  const nodes = [
    withData('b', { configMap: 'b', mapping }),
    withData('a', { configMap: 'a', mapping }),
    withData('server'),
  ];
  const readingsOf = (one: typeof model) => charterContent(world({ nodes, models: [one] })).models[0]?.nodeReadings;
  expect([readingsOf(own), readingsOf(model)]).toEqual([[{ mapping, nodes: ['a', 'b'] }], undefined]);
});
