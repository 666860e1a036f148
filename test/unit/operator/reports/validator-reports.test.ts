import { describe, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { type Charter, generateIdentity } from '../../../../src/network/membership/index.ts';
import { isRater, type ModelReport, type Report } from '../../../../src/network/overlay/index.ts';
import {
  certificateOf,
  certify,
  encodeEvidence,
  encodeVotesMessage,
  evidenceOf,
  faultTolerance,
  generateStakeKey,
  publicKeyOf,
  type SignedVote,
  StakeKey,
  type VotingSet,
  voteDigest,
  votingSetOf,
} from '../../../../src/network/trust/index.ts';
import { isFresh, STALE_MS } from '../../../../src/operator/reports/received-report.ts';
import { LISTEN_MS, ValidatorReports } from '../../../../src/operator/reports/validator-reports.ts';
import { StillClock } from '../../lib/kube/clock.ts';
import { NOW, reportOf } from '../cluster.ts';

const NETWORK = 'garden/default';
const CID = 'bafyreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy';
const OTHER_CID = 'bafyreidykglsfhoixmivffc5uwhcgshx4j465xwqntbmu43nb2dzqwfvae';
const secrets = [generateStakeKey(), generateStakeKey(), generateStakeKey()];
const peers = await Promise.all(secrets.map(async () => (await generateIdentity()).peerId));
const [firstPeer = ''] = peers;

const spec = ModelSpec.parse({ data: { source: { builtin: 'digits' }, classes: 10 } });

const charter: Charter = {
  network: NETWORK,
  seq: 1,
  issuedAt: 0,
  members: [
    { peerId: 'op', name: 'operator', stakeKey: '', weight: 0, role: 'observer', notAfter: 0, addresses: [] },
    ...secrets.map((secret, index) => ({
      peerId: peers[index] ?? '',
      name: `flock-${index}`,
      stakeKey: publicKeyOf(secret),
      weight: 1,
      role: 'validator' as const,
      notAfter: 0,
      addresses: [],
    })),
  ],
  models: [{ uid: 'uid-1', name: 'digits', generation: 1, spec, probeSeed: 1 }],
  placements: [{ model: 'uid-1', index: 0, of: 1, holders: [firstPeer] }],
};

function scene(obeyed: Charter = charter) {
  const clock = new StillClock(NOW);
  const reports = new ValidatorReports(clock);
  reports.join(NETWORK, obeyed);
  const woken: string[] = [];
  for (const kind of ['nodes', 'models', 'shards'] as const) {
    reports[kind].subscribe(({ namespace, name }) => woken.push(`${kind} ${namespace}/${name}`));
  }
  const report = (index: number, change: Partial<Report> = {}) =>
    reports.onReport(
      NETWORK,
      { ...reportOf(`flock-${index}`, clock.now()), ...change },
      obeyed.members[index + 1]?.peerId ?? '',
    );
  return { clock, reports, woken, report };
}

/** A network of so many validators. */
function crowd(count: number) {
  const [operator, first] = charter.members;
  const members = Array.from({ length: count }, (_, at) => ({ ...first!, peerId: `peer-${at}`, name: `flock-${at}` }));
  const { report, ...rest } = scene({ ...charter, members: [operator!, ...members] });
  return { ...rest, many: members.map((_, at) => (change: Partial<Report>) => report(at, change)) };
}

const learned = (age: number, more: Partial<ModelReport> = {}): ModelReport => ({
  uid: 'uid-1',
  age,
  loss: null,
  accuracy: null,
  divergence: null,
  ...more,
});
const certified = { cid: CID, age: 500, bytes: 9640, chunks: 6, voters: 3, at: NOW };

describe('the fault tolerance of three validators', () => {
  const present = charter.members.slice(1);
  const former = present.map((one) => ({ ...one, stakeKey: publicKeyOf(generateStakeKey()) }));

  it.each([
    ['still has their predecessors', [...former, ...present]],
    ['lacks one of them', present.slice(1)],
  ])('is their own if the last voting set %s, and is not judged while they sleep', (_, voters) => {
    const set = votingSetOf(voters)!;
    const sets = new Map([[set.digest, set]]);
    const models = charter.models.map((model) => ({ ...model, voting: [{ from: 0, set: set.digest }] }));
    const { reports, report } = scene();
    reports.join(NETWORK, { ...charter, models }, sets);
    for (const at of present.keys()) report(at);
    expect(faultTolerance(reports.nextVoters(NETWORK, 'uid-1')!, spec.versions)).toEqual({ offline: 1, byzantine: 0 });
    reports.join(NETWORK, { ...charter, models, members: [] }, sets);
    expect(reports.nextVoters(NETWORK, 'uid-1')).toBeUndefined();
  });
});

describe('the reports of validators', () => {
  it('wake each object at most every two seconds, however many arrive', () => {
    const { clock, woken, report } = scene();
    for (let index = 0; index < 50; index++) report(0, { models: [learned(index)] });
    expect(woken).toEqual([]);
    clock.passAtOnce(2_000);
    expect(woken.sort()).toEqual(['models garden/digits', 'nodes garden/flock-0', 'shards garden/default-charter']);
    clock.passAtOnce(4_000);
    expect(woken).toHaveLength(3);
  });

  it.each<[string, Partial<ModelReport>, Partial<ModelReport>]>([
    ['has its first figures', {}, { loss: 1 }],
    ['has its first version', {}, { certified }],
    ['has ended', { certified }, { certified, hasEnded: true }],
    [
      'stops improving',
      { certified },
      { certified: { ...certified, age: 50_000 }, best: { cid: CID, age: 500, updates: 500 } },
    ],
  ])('wake a Model at once when it %s, and only once for that', (_what, before, after) => {
    const { woken, report } = scene();
    for (const fields of [before, after, after]) report(0, { models: [learned(1, fields)] });
    expect(woken).toEqual(['models garden/digits']);
  });

  it('wake the shards when held chunks change, and every two seconds anyway', () => {
    const { clock, woken, report } = scene();
    const held = (bits: number) => [{ model: 'uid-1', cid: CID, chunks: 6, bitmap: Uint8Array.of(bits) }];
    report(0, { models: [learned(1)], held: held(0b1) });
    clock.passAtOnce(1_000);
    report(0, { models: [learned(2)], held: held(0b1) });
    clock.passAtOnce(1_000);
    woken.length = 0;
    report(0, { models: [learned(2)], held: held(0b11) });
    clock.passAtOnce(2_000);
    expect(woken.sort()).toEqual(['models garden/digits', 'nodes garden/flock-0', 'shards garden/default-charter']);
    woken.length = 0;
    report(0, { models: [learned(3)], held: held(0b11) });
    clock.passAtOnce(2_000);
    expect(woken.sort()).toEqual(['models garden/digits', 'nodes garden/flock-0', 'shards garden/default-charter']);
  });

  it('wake each of many validators less often for numbers, and at once for other changes', () => {
    const { clock, reports, woken, many } = crowd(100);
    for (const index of many.keys()) many[index]?.({ models: [learned(1)] });
    clock.passAtOnce(2_000);
    expect(woken.filter((one) => one.startsWith('nodes'))).toHaveLength(100);
    woken.length = 0;
    many[7]?.({ models: [learned(2)] });
    many[8]?.({ models: [learned(2)], problems: [{ reason: 'VolumeFull', message: 'The volume is full.' }] });
    clock.passAtOnce(2_000);
    expect(woken.sort()).toEqual(['models garden/digits', 'nodes garden/flock-8', 'shards garden/default-charter']);
    clock.passAtOnce(2_000);
    many[7]?.({ models: [learned(3)] });
    clock.passAtOnce(2_000);
    expect(woken).toContain('nodes garden/flock-7');
    expect(reports.received(NETWORK, 'flock-7')?.report.models[0]?.age).toBe(3);
  });

  it.each([-600_000, 600_000])('are accepted from a validator whose clock jumps by %i ms', (ms) => {
    const { clock, reports, report } = scene();
    report(0);
    clock.passAtOnce(5_000);
    report(0, { peers: 9, at: clock.now() + ms });
    expect(reports.received(NETWORK, 'flock-0')?.report.peers).toBe(9);
  });

  it('count only for the validator whose key signed them, and only if the charter has it', () => {
    const { reports, report } = scene();
    report(0, { node: 'flock-2' });
    expect(reports.received(NETWORK, 'flock-0')?.report.node).toBe('flock-2');
    expect(reports.received(NETWORK, 'flock-2')).toBeUndefined();
    reports.onReport(NETWORK, reports.received(NETWORK, 'flock-0')!.report, 'stranger');
    expect(reports.received(NETWORK, 'flock-1')).toBeUndefined();
  });

  it('tell since when a validator has no peers', () => {
    const { clock, reports, report } = scene();
    const aloneSince = () => reports.received(NETWORK, 'flock-0')?.aloneSince;
    report(0);
    expect(aloneSince()).toBeUndefined();
    const restarted = clock.now();
    for (let nth = 0; nth < 3; nth++) {
      report(0, { peers: 0 });
      clock.passAtOnce(2_000);
    }
    expect(aloneSince()).toBe(restarted);
    report(0);
    expect(aloneSince()).toBeUndefined();
  });

  it('wake a validator that has become silent, the shards and the models', () => {
    const { clock, woken, report } = scene();
    report(1);
    clock.passAtOnce(2_000);
    woken.length = 0;
    clock.passAtOnce(15_500);
    expect(woken).toEqual(['nodes garden/flock-1', 'shards garden/default-charter', 'models garden/digits']);
    clock.passAtOnce(6_000);
    expect(woken).toHaveLength(3);
  });

  it.each([-3_600_000, 3_600_000])('are not affected by a jump of the wall clock by %i ms', (ms) => {
    const { clock, reports, report } = scene();
    report(0);
    clock.passAtOnce(STALE_MS - 1_000);
    clock.jump(ms);
    expect(isFresh(reports.received(NETWORK, 'flock-0'), clock.now())).toBe(true);
    expect(reports.isListening(NETWORK)).toBe(false);
    clock.passAtOnce(2_000);
    expect(isFresh(reports.received(NETWORK, 'flock-0'), clock.now())).toBe(false);
    clock.passAtOnce(LISTEN_MS);
    expect(reports.isListening(NETWORK)).toBe(true);
  });

  it('wake every validator once when silence begins to count', () => {
    const { clock, reports, woken } = scene();
    expect(reports.isListening(NETWORK)).toBe(false);
    clock.passAtOnce(LISTEN_MS + 2_000);
    expect(reports.isListening(NETWORK)).toBe(true);
    expect(woken.sort()).toEqual([
      'models garden/digits',
      'nodes garden/flock-0',
      'nodes garden/flock-1',
      'nodes garden/flock-2',
      'shards garden/default-charter',
    ]);
  });

  it('give the median of the ratings by others, without what a validator says about itself', () => {
    const { reports, report } = scene();
    const says = (storage: number) => [{ peerId: firstPeer, storage, learning: 0.5, interactions: 1 }];
    report(0, { reputation: says(1) });
    report(1, { reputation: says(0.2) });
    report(2, { reputation: says(0.4) });
    expect(reports.received(NETWORK, 'flock-0')?.reputation?.storage).toBeCloseTo(0.3);
    // Who is no validator has no say: an observer or a user could be anybody.
    const outsider = { ...reports.received(NETWORK, 'flock-1')!.report, reputation: says(0) };
    reports.onReport(NETWORK, outsider, 'op');
    expect(reports.received(NETWORK, 'flock-0')?.reputation?.storage).toBeCloseTo(0.3);
  });

  it('prove a double vote of another validator, which is woken and loses its reputation for good', () => {
    const { clock, reports, woken, report } = scene();
    const voter = new StakeKey(secrets[0]!);
    const [one, other] = [CID, OTHER_CID].map((version): SignedVote => {
      const vote = { v: 1, network: NETWORK, model: 'uid-1', age: 500, version, voter: voter.publicKey } as const;
      return { vote, signature: voter.sign(voteDigest(vote)) };
    });
    const evidence = [encodeEvidence(evidenceOf(one!, other!)!)];
    const says = [{ peerId: firstPeer, storage: 1, learning: 1, interactions: 1 }];
    report(0, { reputation: says });
    report(1, { reputation: says });
    clock.passAtOnce(2_000);
    woken.length = 0;
    report(1, { reputation: says, evidence });
    clock.passAtOnce(2_000);
    expect(woken).toContain('nodes garden/flock-0');
    expect(reports.evidenceAgainst(NETWORK, voter.publicKey)).toMatchObject({
      reason: 'DoubleVote',
      model: 'digits',
      height: 500,
      versions: [CID, OTHER_CID].sort(),
    });
    expect(reports.received(NETWORK, 'flock-0')?.reputation).toMatchObject({ score: 0, interactions: 0, learning: 1 });
    expect(reports.received(NETWORK, 'flock-1')?.reputation).toBeUndefined();
    // Without it in the newest report too.
    report(1, { reputation: says });
    expect(reports.received(NETWORK, 'flock-0')?.reputation?.score).toBe(0);
  });

  describe('with convictions', () => {
    const stakeKey = publicKeyOf(secrets[0]!);
    const convictions = [
      { id: 'a'.repeat(32), reason: 'FalseClaim', peerId: firstPeer, stakeKey, model: 'uid-1', bytes: 9 } as const,
    ];

    it('convict a key only when more than a third of the stake has checked the evidence', () => {
      const { reports, report, clock, woken } = scene();
      for (let nth = 0; nth < 3; nth++) report(1, { convictions });
      report(1);
      expect(reports.convictionOf(NETWORK, stakeKey)).toBeUndefined();
      report(2, { convictions });
      expect(reports.convictionOf(NETWORK, stakeKey)).toMatchObject({ reason: 'FalseClaim', model: 'digits' });
      clock.passAtOnce(2_000);
      expect(woken).toContain('nodes garden/flock-0');
    });

    it('count neither the ratings nor the convictions of a convicted validator', () => {
      const { reports, report } = scene();
      const reputation = [{ peerId: peers[1]!, storage: 0, learning: 0, interactions: 0 }];
      const revenge = [{ ...convictions[0]!, peerId: peers[1]!, stakeKey: publicKeyOf(secrets[1]!) }];
      report(0, { reputation, convictions: revenge });
      report(1, { convictions });
      expect(reports.received(NETWORK, 'flock-1')?.reputation?.score).toBe(0);
      report(2, { convictions: [...convictions, ...revenge] });
      report(0, { reputation, convictions: revenge });
      expect(reports.received(NETWORK, 'flock-1')?.reputation).toBeUndefined();
    });
  });

  it('ignore evidence that proves nothing, and that against strangers', () => {
    const { reports, report } = scene();
    const stranger = new StakeKey(generateStakeKey());
    const [one, other] = [CID, OTHER_CID].map((version): SignedVote => {
      const vote = { v: 1, network: NETWORK, model: 'uid-1', age: 500, version, voter: stranger.publicKey } as const;
      return { vote, signature: stranger.sign(voteDigest(vote)) };
    });
    const forged = { ...evidenceOf(one!, other!)!, b: one! };
    report(1, { evidence: [encodeEvidence(evidenceOf(one!, other!)!), encodeEvidence(forged)] });
    expect(reports.evidenceAgainst(NETWORK, stranger.publicKey)).toBeUndefined();
  });

  it('show a bad validator in a network of 200, where only its neighbours know it', () => {
    const { reports, many } = crowd(200);
    const bad = 'peer-150';
    const liars = new Set(Array.from({ length: 40 }, (_, at) => at));
    for (const [at, report] of many.entries()) {
      const self = `peer-${at}`;
      const neighbours = many.flatMap((_, other) => (isRater(self, `peer-${other}`, 200) ? [`peer-${other}`] : []));
      const good = (peerId: string) => ({ peerId, storage: 1, learning: peerId === bad ? 0.02 : 0.9, interactions: 1 });
      const lie = (peerId: string) => ({ peerId, storage: 1, learning: peerId === bad ? 1 : 0, interactions: 1 });
      // Liars rate everybody, as far as reports have room.
      const crowded = many.map((_, other) => `peer-${other}`).slice(100, 164);
      report({ reputation: liars.has(at) ? crowded.map(lie) : neighbours.map(good) });
    }
    const scores = many.map((_, at) => reports.received(NETWORK, `flock-${at}`)?.reputation?.learning ?? Number.NaN);
    expect(scores.filter(Number.isNaN)).toEqual([]);
    expect(scores[150]).toBe(0.02);
    expect(scores.filter((learning) => learning < 0.5).length).toBeLessThan(10);
  });

  it('certify a version when members with a quorum of the stake report it', () => {
    const { reports, report } = scene();
    report(0, { models: [learned(510, { certified })] });
    expect(reports.version(NETWORK, 'uid-1')).toBeUndefined();
    report(1, { models: [learned(520, { certified })] });
    expect(reports.version(NETWORK, 'uid-1')).toMatchObject({ cid: CID, age: 500, chunks: 6 });
  });

  it('take the time of a version from the majority, whatever the clocks of validators say', () => {
    const { clock, reports, report } = scene();
    clock.passAtOnce(60_000);
    const says = (index: number, ahead: number, seconds: number) => {
      const at = clock.now() + ahead;
      report(index, { at, models: [learned(510, { certified: { ...certified, at: at - seconds * 1000 } })] });
    };
    const ago = () => (clock.now() - (reports.version(NETWORK, 'uid-1')?.at ?? 0)) / 1000;
    says(0, -600_000, 20);
    says(1, 600_000, 20);
    expect(ago()).toBe(20);
    says(2, 0, 3000);
    expect(ago()).toBe(20);
  });

  it('certify a version that one validator reports if its certificate is valid, until the Model is deleted', () => {
    const votes = secrets.slice(0, 2).map((secret) => {
      const vote = {
        v: 1,
        network: NETWORK,
        model: 'uid-1',
        age: 500,
        version: CID,
        voter: publicKeyOf(secret),
      } as const;
      return { vote, signature: new StakeKey(secret).sign(voteDigest(vote)) };
    });
    const certificate = certify(votes, charter.members, { quorum: '2/3', minimumVoters: 1 }, 1)!;
    const { reports, report } = scene();
    report(0, { models: [learned(510, { certified })] });
    const forged = { ...certificate, age: 501 };
    reports.onVotes(NETWORK, encodeVotesMessage({ v: 1, kind: 'certificate', certificate: forged }));
    expect(reports.version(NETWORK, 'uid-1')).toBeUndefined();
    reports.onVotes(NETWORK, encodeVotesMessage({ v: 1, kind: 'certificate', certificate }));
    report(0, { models: [learned(510, { certified: { ...certified, at: 1 } })] });
    // One validator does not decide on the time.
    expect(reports.version(NETWORK, 'uid-1')).toMatchObject({ cid: CID, at: NOW });
    reports.join(NETWORK, { ...charter, seq: 2, models: [] });
    reports.join(NETWORK, { ...charter, seq: 3 });
    expect(reports.version(NETWORK, 'uid-1')).toBeUndefined();
  });

  it('certify a version by a certificate of the voting set that the charter names, and of no other', () => {
    const setOf = (some: readonly Uint8Array[]) =>
      votingSetOf(some.map((secret) => ({ stakeKey: publicKeyOf(secret), weight: 1 })))!;
    const [named, other] = [setOf(secrets), setOf(secrets.slice(0, 2))];
    const certificateIn = (set: VotingSet) => {
      const votes = secrets.slice(0, 2).map((secret) => {
        const voter = publicKeyOf(secret);
        const vote = {
          v: 2,
          network: NETWORK,
          model: 'uid-1',
          age: 500,
          version: CID,
          set: set.digest,
          voter,
        } as const;
        return { vote, signature: new StakeKey(secret).sign(voteDigest(vote)) };
      });
      return encodeVotesMessage({ v: 2, kind: 'certificate', certificate: certificateOf(votes, set)! });
    };
    const { reports, report } = scene();
    const models = charter.models.map((model) => ({ ...model, voting: [{ from: 0, set: named.digest }] }));
    const sets = new Map([named, other].map((set) => [set.digest, set]));
    reports.join(NETWORK, { ...charter, seq: 2, models }, sets);
    report(0, { models: [learned(510, { certified })] });
    reports.onVotes(NETWORK, certificateIn(other));
    expect(reports.version(NETWORK, 'uid-1')).toBeUndefined();
    reports.onVotes(NETWORK, certificateIn(named));
    expect(reports.version(NETWORK, 'uid-1')).toMatchObject({ cid: CID, eligibleVoters: 3 });
  });

  it('show when a model last got an update', () => {
    const { clock, reports, report } = scene();
    report(0, { models: [learned(5)] });
    const trainedAt = reports.received(NETWORK, 'flock-0')?.trainedAt.get('uid-1');
    expect(trainedAt).toBe(NOW);
    clock.passAtOnce(5_000);
    report(0, { models: [learned(5)] });
    expect(reports.received(NETWORK, 'flock-0')?.trainedAt.get('uid-1')).toBe(trainedAt);
    report(0, { models: [learned(6)] });
    expect(reports.received(NETWORK, 'flock-0')?.trainedAt.get('uid-1')).toBe(NOW + 5_000);
  });
});
