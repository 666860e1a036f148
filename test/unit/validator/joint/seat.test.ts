import { describe, expect, it } from 'vitest';
import { BLOCK_PROTOCOL, buildVersion, type Holding } from '../../../../src/network/chunks/index.ts';
import { exchangeAgreements } from '../../../../src/network/joint/index.ts';
import type { Charter, Member } from '../../../../src/network/membership/index.ts';
import { decodeReport, type ModelReport, type RequestHandler } from '../../../../src/network/overlay/index.ts';
import { jointReportOf } from '../../../../src/validator/joint/joint-report.ts';
import { jointTopology } from '../../../../src/validator/joint/joint-topology.ts';
import { OtherOwners } from '../../../../src/validator/joint/other-owners.ts';
import { SeatMailbox } from '../../../../src/validator/joint/seat-mailbox.ts';
import { SeatRoster } from '../../../../src/validator/joint/seat-roster.ts';
import { SharedBlocks } from '../../../../src/validator/joint/shared-blocks.ts';
import { VotingAges } from '../../../../src/validator/joint/voting-ages.ts';
import { showsPlateau } from '../../../../src/validator/learn/stopping/early-stopping.ts';
import { Neighbours } from '../../../../src/validator/neighbours.ts';
import { encodeFitting } from '../../../../src/validator/report/report-size.ts';
import { Roster } from '../../../../src/validator/roster.ts';
import { type AnswerMembersOptions, answerMembers } from '../../../../src/validator/start/answer-members.ts';
import { oneOwner, type Resource } from '../../../../src/validator/topology.ts';
import { VoteFloor } from '../../../../src/validator/versions/vote-floor.ts';
import { rolesIn } from '../../network/overlay/handlers.ts';
import { member, peer, report, silent, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

const joint = { id: 'a'.repeat(64), owner: 'a', number: 1, blocked: [] };
const { uid } = digits();
const signal = new AbortController().signal;

/** Peer 0 is the seat of our owner a, 1 our other validator, 2 our operator. Owner b has the seats 3 to 5, c and d have 6 and 7. */
const MEMBERS: readonly Member[] = [
  member(0, { owner: 'a', weight: 6 }),
  member(1),
  member(2, { role: 'observer' }),
  ...[3, 4, 5].map((n) => member(n, { owner: 'b', weight: 2 })),
  member(6, { owner: 'c', weight: 6 }),
  member(7, { owner: 'd', weight: 6 }),
];

function seat(changes: Partial<Charter> = {}) {
  const models = [digits({ versions: { everyAge: 200, quorum: '667/999' } })];
  const charter: Charter = {
    network: 'test/default',
    seq: 1,
    issuedAt: 0,
    members: MEMBERS,
    models,
    placements: [],
    joint,
    ...changes,
  };
  const overlay = { peerId: peer(0), peers: () => [1, 3, 6].map(peer), foreignSeats: () => [] };
  const source = { overlay, charter: () => charter };
  return { ...source, roster: new SeatRoster(source) };
}

function topologies(changes: Partial<Charter> = {}, sharedBlocks = {} as SharedBlocks) {
  const { overlay, charter, roster: seating } = seat(changes);
  const [roster, neighbours] = [new Roster({ overlay, charter }, () => 0), new Neighbours(() => 0)];
  const otherOwners = new OtherOwners({ overlay, charter, roster: seating, monotonic: () => 0 });
  const topology = jointTopology({ overlay, charter, roster, neighbours, seating, otherOwners, sharedBlocks });
  return { roster, otherOwners, topology, single: oneOwner(roster, neighbours) };
}

const ofModel = (more: Partial<ModelReport>) =>
  report({ models: [{ uid, age: 0, loss: null, accuracy: null, divergence: null, ...more }] });

describe('the topology of a seat', () => {
  it('lets a blocked owner vote but not train, and keeps other owners out of the roster', () => {
    const { roster, topology } = topologies({ joint: { ...joint, blocked: ['c'] } });
    expect(roster.ids()).toEqual([peer(0), peer(1)]);
    expect(roster.peers()).toEqual([peer(1)]);
    expect(topology.peers()).toEqual([peer(1), peer(3)]);
    expect(topology.trainers().map(({ peerId }) => peerId)).toEqual([0, 1, 3, 4, 5, 7].map(peer));
    expect(topology.voters().map(({ peerId }) => peerId)).toEqual([0, 3, 4, 5, 6, 7].map(peer));
    expect([1, 2, 3, 8].map(peer).map(roster.isOutsider)).toEqual([false, false, true, true]);
  });

  it('awaits its models until every owner that reports is done', () => {
    const { topology, otherOwners } = topologies();
    otherOwners.onReport(peer(3), ofModel({ isDone: true }));
    expect(topology.isAwaited(uid)).toBe(false);
    otherOwners.onReport(peer(6), ofModel({}));
    expect(topology.isAwaited(uid)).toBe(true);
  });
});

describe('the final figures of another owner', () => {
  it('are news once', () => {
    const others = new OtherOwners({ ...seat(), monotonic: () => 0 });
    const result = { cid: 'result', age: 5, updates: 5, metrics: { loss: 1 } };
    const final = { ...result, certainty: { rows: 20, low: {}, high: {} } };
    const areNews = [result, final, final].map((one) => others.onReport(peer(3), ofModel({ result: one })));
    expect(areNews).toEqual([false, true, false]);
  });
});

describe('ages in a joint network', () => {
  it('are proven by two owners, not by three seats of one', () => {
    const others = new OtherOwners({ ...seat(), monotonic: () => 0 });
    for (const n of [3, 4, 5]) others.onReport(peer(n), ofModel({ age: 9000 }));
    expect(others.provenAge(uid, 200)).toBe(200);
    others.onReport(peer(6), ofModel({ age: 700 }));
    expect(others.provenAge(uid, 200)).toBe(700);
  });

  it('are taken from the only other owner just after joining it', () => {
    const certified = { cid: '', age: 800, bytes: 1, chunks: 1, voters: 1, at: 0 };
    const proven = (number: number, known: number) => {
      const others = new OtherOwners({
        ...seat({ members: MEMBERS.slice(0, 6), joint: { ...joint, number } }),
        monotonic: () => 0,
      });
      others.onReport(peer(3), ofModel({ age: 9000, certified }));
      return others.provenAge(uid, known);
    };
    expect([proven(1, 0), proven(2, 0), proven(2, 200)]).toEqual([0, 800, 200]);
  });

  function votingAge(reported: Record<number, Partial<ModelReport>>, changes?: Partial<Charter>) {
    const { charter, roster } = seat(changes);
    const ages = new VotingAges({
      charter,
      seats: roster.seats,
      onAge: () => undefined,
      monotonic: () => 0,
    });
    for (const [n, model] of Object.entries(reported)) ages.onReport(peer(Number(n)), ofModel(model));
    return ages.of(uid);
  }

  it('open heights as far as a quorum of the seats has come', () => {
    const fast = { 1: { age: 9000 }, 3: { age: 9000 }, 4: { age: 9000 }, 5: { age: 9000 }, 0: { age: 500 } };
    expect(votingAge(fast)).toBeUndefined();
    expect(votingAge({ ...fast, 6: { age: 10 }, 7: { age: 400 } })).toBe(400);
  });

  it('open a last height when the privacy budgets are spent', () => {
    const { spec, ...model } = seat().charter().models[0]!;
    const privacy = { steps: 1000 } as NonNullable<typeof spec.learning.privacy>;
    const models = [{ ...model, spec: { ...spec, learning: { ...spec.learning, privacy } } }];
    const done = { 0: { age: 250, isDone: true }, 6: { age: 300, isDone: true } } as const;
    expect(votingAge({ ...done, 7: { age: 900 } }, { models })).toBe(900);
    expect(votingAge({ ...done, 7: { age: 900, isDone: true } }, { models })).toBe(1000);
    expect(votingAge({ ...done, 7: { age: 2 ** 50 } }, { models })).toBe(4000);
  });

  it('raise the vote floor only if two owners have voted that far', () => {
    const { witnesses: validators, testimony } = topologies().topology;
    const floor = new VoteFloor({ self: peer(0), validators, certified: () => 0, everyAge: () => 200 });
    const hear = (n: number, votingAge: number) => {
      const said = testimony(peer(n), ofModel({ age: 1e9, votingAge }))!;
      floor.onReport(said.witness, said.report);
    };
    for (const n of [3, 4, 5]) hear(n, 9000);
    expect(floor.of(uid)).toBeUndefined();
    hear(6, 400);
    expect(floor.of(uid)).toBe(600);
  });

  it('do not stop training early because a proposer claims few updates for the best version', () => {
    const { spec } = digits({ learning: { earlyStopping: { patience: 1000 } } });
    const run = { sha256: { spec: 's' } } as Parameters<typeof showsPlateau>[1];
    const newest = { v: 2, ...run, age: 5000, updates: 0, validationLoss: 0.1 } as Parameters<typeof showsPlateau>[2];
    expect([false, true].map((isJoint) => showsPlateau(spec, run, newest, undefined, isJoint))).toEqual([true, false]);
  });
});

describe('reports of a seat', () => {
  const metrics = { accuracy: 0.9, loss: 0.2 };

  it('tell other owners nothing but ages, metrics and certified versions', () => {
    const problem = { reason: 'DataInvalid', message: 'private' };
    const own = { uid, age: 7, loss: 1, accuracy: 0.9, divergence: 1, metrics, alone: metrics };
    const best = { cid: 'bafy', age: 5, updates: 5, metrics };
    const more = { best, problem, loading: 'private', notes: ['private'], data: { generation: 1, digest: 'private' } };
    const full = report({
      node: 'private',
      backend: 'private',
      disk: { usedBytes: 12_345, freeBytes: 12_345 },
      models: [
        { ...own, ...more, serves: 'private' },
        { ...own, uid: 'private' },
      ],
      reputation: [{ peerId: 'private', storage: 1, learning: 1, interactions: 1 }],
      problems: [problem],
      mail: 'private',
    });
    const shared = jointReportOf(full, { joint, models: [digits()], votingAge: () => 5, evidence: {} });
    expect(shared.models).toEqual([{ ...own, loss: null, divergence: null, votingAge: 5, result: best }]);
    expect(JSON.stringify(shared)).not.toMatch(/private|12345/);
  });

  it('have no figure of the own rows with learning.secureSum', () => {
    const models = [digits({ learning: { commonRounds: {}, secureSum: true } })];
    const best = { cid: 'bafy', age: 5, updates: 5, metrics, certainty: { rows: 77, low: metrics, high: metrics } };
    const full = ofModel({ age: 7, loss: 1, accuracy: 0.9, metrics, alone: metrics, best, meetsTarget: true });
    expect(jointReportOf(full, { joint, models, votingAge: () => 5, evidence: {} }).models).toEqual([
      { uid, age: 7, loss: null, accuracy: null, divergence: null, votingAge: 5 },
    ]);
  });

  it('say from which height a seat votes again, also with learning.secureSum', () => {
    const models = [digits({ learning: { commonRounds: {}, secureSum: true } })];
    const shared = jointReportOf(ofModel({ votesFrom: 4000 }), { joint, models, votingAge: () => 5, evidence: {} });
    expect(shared.models[0]?.votesFrom).toBe(4000);
  });

  it('fit into a message with the most owners and models', () => {
    const models = Array.from({ length: 16 }, (_, i) => ({ uid: `${uid}${i}`, metrics, alone: metrics }));
    const owners = Array.from({ length: 15 }, (_, i) => ({ name: `owner-${i}`, connected: 3, models }));
    const fitted = decodeReport(encodeFitting(report({ owners }))).owners!;
    expect(fitted.map((owner) => owner.models[0])).toEqual(owners.map(() => models[0]));
  });
});

describe('the mailbox', () => {
  function mailbox() {
    const { charter, roster } = seat();
    const clock = { now: 0 };
    let handler: RequestHandler;
    const made = new SeatMailbox({
      overlay: {
        roleOf: rolesIn(charter()),
        handle: (_protocol, _options, f) => (handler = f),
        request: () => Promise.reject(),
      },
      roster,
      onMail: () => undefined,
      monotonic: () => clock.now,
      log: silent,
    });
    const send = (from: number, text: string) =>
      exchangeAgreements({ request: (_peer, _protocol, bytes) => handler(bytes, peer(from), signal) }, peer(0), text);
    return { made, clock, send };
  }

  it('keeps one record of each owner, and gives other owners only that of its operator', async () => {
    const { made, clock, send } = mailbox();
    const digests = new Set([made.digest]);
    await send(2, 'of a');
    digests.add(made.digest);
    await send(3, 'of b');
    digests.add(made.digest);
    expect(await send(6, 'of c')).toEqual(['of a']);
    await expect(send(4, 'of b, later')).rejects.toMatchObject({ code: 'busy' });
    clock.now = 2_000;
    await send(4, 'of b, later');
    await send(5, '');
    expect(await send(2, 'of a')).toEqual(['of b, later', 'of c']);
    expect(digests.size).toBe(3);
  });

  it('takes no record from a validator of its own owner', async () => {
    await expect(mailbox().send(1, 'of a')).rejects.toMatchObject({ code: 'not-allowed' });
  });
});

describe('blocks for other owners', () => {
  const alone = version(2);
  const tensors = [{ name: 'kernel', shape: [512], data: Float32Array.from({ length: 512 }, (_, i) => -i) }];
  const together = buildVersion({ model: uid, network: joint.id, age: 200, tensors, chunkBytes: 1024 });
  const held = [alone, together] as unknown as Holding[];
  const [shared, embedded] = together.manifest.chunks;
  const blocks = new SharedBlocks({
    charter: seat().charter,
    holdings: {
      get: (cid) => held.find((one) => one.cid.equals(cid)),
      list: () => held,
      listen: () => () => undefined,
    },
    embeddings: () => [String(embedded)],
  });

  it.each<[string, Resource, boolean]>([
    ['a chunk of a joint version', { kind: 'chunk', cid: shared!, version: together.manifest }, true],
    ['embeddings that it lists', { kind: 'chunk', cid: embedded!, version: together.manifest }, false],
    [
      'a private chunk that it lists',
      { kind: 'chunk', cid: alone.manifest.chunks[0]!, version: together.manifest },
      false,
    ],
    ['a chunk of a private version', { kind: 'chunk', cid: shared!, version: alone.manifest }, false],
    ['a joint manifest', { kind: 'block', cid: together.cid }, true],
    ['a private manifest', { kind: 'block', cid: alone.cid }, false],
    ['a chunk without its version', { kind: 'block', cid: shared! }, false],
    ['a joint certificate', { kind: 'certificate', network: joint.id }, true],
    ['a private certificate', { kind: 'certificate', network: 'test/default' }, false],
  ])('are decided by the topology: %s', (_, resource, isShared) => {
    const { topology, single } = topologies({}, blocks);
    // Our validator, our operator, a foreign seat, and one that has left.
    const readers = [1, 2, 3, 8].map(peer);
    expect(readers.map((one) => topology.mayRead(one, resource))).toEqual([true, true, isShared, isShared]);
    expect(readers.map((one) => single.mayRead(one, resource))).toEqual([true, true, false, false]);
  });

  it('are manifests of joint versions; other blocks look missing', async () => {
    const handlers: RequestHandler[] = [];
    answerMembers({ roleOf: () => 'seat', handle: (_protocol, _options, f) => void handlers.push(f) }, {
      store: { get: async () => Uint8Array.of(1) },
      mayGet: (_peer: string, cid: Holding['cid']) => blocks.isSharedManifest(cid),
    } as unknown as AnswerMembersOptions);
    const replies = [together.cid, alone.cid, embedded!].map((cid) =>
      handlers[0]!(BLOCK_PROTOCOL.request.encode(cid), peer(3), signal),
    );
    expect((await Promise.all(replies)).map(BLOCK_PROTOCOL.reply.decode)).toEqual([
      Uint8Array.of(1),
      undefined,
      undefined,
    ]);
  });
});
