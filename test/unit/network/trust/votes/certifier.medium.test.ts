import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/random.ts';
import { encode } from '../../../../../src/lib/codec/index.ts';
import {
  certificateOf,
  certify,
  type VotingRule,
  type VotingSet,
  votesOf,
  votingSetOf,
} from '../../../../../src/network/trust/index.ts';
import { key, setVote, versionCid, vote } from '../fixtures.ts';
import { Fleet, MODEL, RULES, type Validator } from './fleet.ts';

function expectOneVersionPerHeight(validators: readonly Validator[]): void {
  const versions = new Map<number, string>();
  for (const { certified } of validators) {
    const ages = certified.map(({ age }) => age);
    expect(ages).toEqual([...new Set(ages)].sort((a, b) => a - b));
    for (const { age, version } of certified) {
      expect(versions.get(age) ?? version).toBe(version);
      versions.set(age, version);
    }
  }
}

describe('four validators', () => {
  it('certify the version of a height, and each is notified exactly once', async () => {
    const fleet = new Fleet();
    fleet.advance(105);
    await fleet.settle();
    await fleet.seconds(60);
    for (const { certifier, certified } of fleet.validators) {
      expect(certified.map(({ age }) => age)).toEqual([100]);
      expect(certifier.latest(MODEL)).toEqual(certified[0]);
    }
    expectOneVersionPerHeight(fleet.validators);
  });

  it('request one signature each', async () => {
    const asked: number[] = [];
    const fleet: Fleet = new Fleet({
      change: (index, { sign }) => ({
        sign: (wanted) => {
          asked.push(index);
          if (asked.length < 20) fleet.validators[index]!.certifier.tick(); // time goes on while the signer thinks
          return sign(wanted);
        },
      }),
    });
    for (let age = 100; age < 140; age += 10) fleet.advance(age);
    await fleet.seconds(5);
    expect(asked.sort()).toEqual([0, 1, 2, 3]);
  });

  it('repeat lost messages within the turn of the first proposer', async () => {
    const fleet = new Fleet({ loss: 1 });
    fleet.advance(100);
    await fleet.seconds(4);
    fleet.loss = 0;
    await fleet.seconds(4);
    for (const { certified } of fleet.validators) expect(certified).toHaveLength(1);
    expect(
      new Set(fleet.messages('proposal').map((message) => message.kind === 'proposal' && message.proposal.proposer))
        .size,
    ).toBe(1);
  });

  it('do nothing below the first height', async () => {
    const fleet = new Fleet();
    fleet.advance(99);
    await fleet.seconds(30);
    expect(fleet.sent).toEqual([]);
  });

  it('certify height after height while the model grows', async () => {
    const fleet = new Fleet();
    for (let age = 0; age <= 520; age += 20) {
      fleet.advance(age);
      await fleet.seconds(1);
    }
    for (const { certified } of fleet.validators)
      expect(certified.map(({ age }) => age)).toEqual([100, 200, 300, 400, 500]);
  });

  it('skip a proposer that is down after its turn', async () => {
    const [first] = new Fleet().order(100);
    const fleet = new Fleet({ dead: [first!] });
    fleet.advance(100);
    await fleet.seconds(9);
    expect(fleet.messages('proposal')).toEqual([]);
    await fleet.seconds(6);
    for (const { certified } of fleet.alive) expect(certified.map(({ age }) => age)).toEqual([100]);
  });

  it('do not certify with two of four down, and do when one is back', async () => {
    const dead = [0, 1];
    const fleet = new Fleet({ dead });
    fleet.advance(100);
    await fleet.seconds(30);
    expect(fleet.alive.flatMap(({ certified }) => certified)).toEqual([]);
    dead.pop();
    fleet.advance(210);
    await fleet.seconds(120);
    for (const { certifier } of fleet.alive) expect(certifier.latest(MODEL)?.age).toBe(200);
    expectOneVersionPerHeight(fleet.alive);
  });

  it('vote for the next proposal when the first is rejected by all', async () => {
    const [first] = new Fleet().order(100);
    const fleet = new Fleet({
      change: () => ({ score: async ({ proposer }) => (proposer === `peer-${first}` ? 'reject' : 'accept') }),
    });
    fleet.advance(100);
    await fleet.seconds(30);
    const { certified } = fleet.validators[0]!;
    expect(certified).toHaveLength(1);
    const proposals = fleet
      .messages('proposal')
      .flatMap((message) => (message.kind === 'proposal' ? [message.proposal] : []));
    expect(proposals.find(({ version }) => version === certified[0]!.version)!.proposer).not.toBe(`peer-${first}`);
  });

  it('score a proposal later when its chunks could not be fetched yet', async () => {
    let looks = 0;
    const fleet = new Fleet({ change: () => ({ score: async () => (++looks > 8 ? 'accept' : 'later') }) });
    fleet.advance(100);
    await fleet.seconds(15);
    expectOneVersionPerHeight(fleet.validators);
    expect(fleet.validators[0]!.certified).toHaveLength(1);
  });

  it('try a height again when all had their turn and nobody voted', async () => {
    let good = false;
    const fleet = new Fleet({ change: () => ({ score: async () => (good ? 'accept' : 'reject') }) });
    fleet.advance(100);
    await fleet.seconds(60);
    good = true;
    await fleet.seconds(60);
    for (const { certified } of fleet.validators) expect(certified.map(({ age }) => age)).toEqual([100]);
  });

  it('try again when the signer could not be reached', async () => {
    let failures = 0;
    const fleet = new Fleet({
      change: (_, { sign }) => ({
        sign: (wanted) => (failures++ < 6 ? Promise.reject(new Error('signer is starting')) : sign(wanted)),
      }),
    });
    fleet.advance(100);
    await fleet.seconds(10);
    expect(fleet.validators[0]!.certified).toHaveLength(1);
  });

  it('send a validator that was away the newest certificate', async () => {
    const dead = [2];
    const fleet = new Fleet({ dead });
    fleet.advance(300);
    await fleet.seconds(60);
    dead.pop();
    await fleet.seconds(130);
    expect(fleet.validators[2]!.certified.map(({ age }) => age)).toEqual([300]);
  });

  it('certify although messages are lost, and never two versions for one height', async () => {
    await fc.assert(
      fc.asyncProperty(
        fc.integer(),
        fc.constantFrom(0.1, 0.3, 0.5),
        fc.array(fc.integer({ min: 1, max: 60 }), { minLength: 5, maxLength: 12 }),
        async (seed, loss, growth) => {
          const random = seeded(seed);
          const fleet = new Fleet({
            loss,
            random,
            change: () => ({ score: async () => (random() < 0.2 ? 'later' : random() < 0.1 ? 'reject' : 'accept') }),
          });
          let age = 90;
          for (const more of growth) {
            age += more;
            for (const { certifier } of fleet.validators) certifier.advance(MODEL, age - Math.floor(random() * 50));
            await fleet.seconds(5);
          }
          expectOneVersionPerHeight(fleet.validators);
          // A height that is split is skipped, and the next one has its turn: about 6 in 100 are, each for itself.
          const isCertified = () => fleet.validators.some(({ certified }) => (certified.at(-1)?.age ?? 0) >= 1_000);
          for (let height = 1_000; height < 1_800 && !isCertified(); height += 100) {
            fleet.advance(height + 50);
            await fleet.seconds(120);
          }
          fleet.loss = 0;
          await fleet.seconds(150);
          expectOneVersionPerHeight(fleet.validators);
          const latest = fleet.validators.map(({ certifier }) => certifier.latest(MODEL));
          expect(new Set(latest.map((certificate) => certificate?.version)).size).toBe(1);
          expect(latest[0]!.age).toBeGreaterThanOrEqual(1_000);
          expect(fleet.validators.flatMap(({ evidence }) => evidence)).toEqual([]);
        },
      ),
      { numRuns: 8 },
    );
  });
});

describe('a certifier', () => {
  const proposal = (from: number, age: number, version = 1) =>
    ({
      v: 1,
      kind: 'proposal',
      proposal: { network: 'testnet', model: MODEL, age, version: versionCid(version), proposer: `peer-${from}` },
    }) as const;

  it('keeps a proposal until the turn of its proposer', async () => {
    const fleet = new Fleet({ dead: [0, 1, 2, 3], change: () => ({ propose: async () => undefined }) });
    const [, second] = fleet.order(100);
    const observer = fleet.validators.findIndex((_, index) => index !== second);
    const { certifier } = fleet.validators[observer]!;
    certifier.advance(MODEL, 100);
    expect(fleet.tell(observer, `peer-${second}`, proposal(second!, 100))).toBe('taken');
    await certifier.idle();
    expect(fleet.messages('vote')).toEqual([]);
    fleet.time += 10_000;
    certifier.tick();
    await certifier.idle();
    expect(fleet.messages('vote')).toHaveLength(1);
  });

  it('does not vote for a height far above its own age, which would block all heights below', async () => {
    const fleet = new Fleet({ dead: [0, 1, 2, 3] });
    const { certifier } = fleet.validators[0]!;
    certifier.advance(MODEL, 50);
    for (const height of [300, 2_000, 1_000_000]) {
      const [first] = fleet.order(height);
      fleet.tell(0, `peer-${first}`, proposal(first!, height));
    }
    await certifier.idle();
    expect(fleet.messages('vote')).toEqual([]);
  });

  it.each<[string, (fleet: Fleet) => string, string]>([
    ['a proposal in the name of another', (fleet) => fleet.tell(0, 'peer-1', proposal(2, 100)), 'forged'],
    ['a proposal of a stranger', (fleet) => fleet.tell(0, 'peer-9', proposal(9, 100)), 'ignored'],
    ['a proposal between two heights', (fleet) => fleet.tell(0, 'peer-1', proposal(1, 150)), 'ignored'],
    [
      'a vote that is not signed',
      (fleet) =>
        fleet.tell(0, 'peer-1', { v: 1, kind: 'vote', signed: { ...vote(key(1)), signature: new Uint8Array(64) } }),
      'forged',
    ],
    [
      'a vote of a stranger',
      (fleet) => fleet.tell(0, 'peer-1', { v: 1, kind: 'vote', signed: vote(key(9)) }),
      'ignored',
    ],
    [
      'a model that is not here',
      (fleet) => fleet.tell(0, 'peer-1', { v: 1, kind: 'vote', signed: vote(key(1), { model: 'x' }) }),
      'ignored',
    ],
    [
      'bytes that are nothing',
      (fleet) => fleet.validators[0]!.certifier.handle(new Uint8Array([9]), 'peer-1'),
      'malformed',
    ],
  ])('ignores %s and returns the reason', (_what, tell, outcome) => {
    expect(tell(new Fleet())).toBe(outcome);
  });

  it('accepts a valid certificate of others, and no older one after it', () => {
    const fleet = new Fleet();
    const make = (age: number, voters: number[]) => {
      const own = voters.map((index) => fleet.members[index]!);
      const votes = voters.map((index) => vote(key(index), { age }));
      return certify(votes, own, RULES, 1)!;
    };
    expect(fleet.tell(0, 'peer-1', { v: 1, kind: 'certificate', certificate: make(5_000, [1, 2, 3]) })).toBe('taken');
    expect(fleet.tell(0, 'peer-1', { v: 1, kind: 'certificate', certificate: make(4_000, [1, 2, 3]) })).toBe('ignored');
    expect(fleet.tell(0, 'peer-1', { v: 1, kind: 'certificate', certificate: make(6_000, [1]) })).toBe('ignored');
    expect(fleet.validators[0]!.certified.map(({ age }) => age)).toEqual([5_000]);
  });

  it('sends the certificate to a peer that still votes for its height', async () => {
    const fleet = new Fleet();
    const certificate = certify(
      [1, 2, 3].map((index) => vote(key(index))),
      fleet.members,
      RULES,
      1,
    )!;
    fleet.tell(0, 'peer-1', { v: 1, kind: 'certificate', certificate });
    fleet.tell(0, 'peer-0', { v: 1, kind: 'vote', signed: vote(key(0)) });
    expect(fleet.messages('certificate')).toEqual([]); // everybody was told just now
    fleet.time += 2_000;
    for (let copy = 0; copy < 3; copy++) fleet.tell(0, 'peer-0', { v: 1, kind: 'vote', signed: vote(key(0)) });
    expect(fleet.messages('certificate')).toHaveLength(1);
  });

  it('waits for the newer charter that a certificate refers to', () => {
    let seq = 1;
    let members: readonly { peerId: string; stakeKey: string; weight: number }[] = [];
    const fleet = new Fleet({ change: () => ({ members: () => members, charterSeq: () => seq }) });
    const certificate = certify(
      [1, 2, 3].map((index) => vote(key(index))),
      fleet.members,
      RULES,
      2,
    )!;
    expect(fleet.tell(0, 'peer-1', { v: 1, kind: 'certificate', certificate })).toBe('taken');
    expect(fleet.validators[0]!.certified).toEqual([]);
    members = fleet.members;
    seq = 2;
    fleet.validators[0]!.certifier.tick();
    expect(fleet.validators[0]!.certified).toHaveLength(1);
  });

  it('reports double votes, from votes and from certificates', () => {
    const fleet = new Fleet();
    fleet.tell(0, 'peer-1', { v: 1, kind: 'vote', signed: vote(key(1)) });
    fleet.tell(0, 'peer-1', { v: 1, kind: 'vote', signed: vote(key(1), { version: versionCid(2) }) });
    expect(fleet.validators[0]!.evidence.map(({ a }) => a.vote.voter)).toEqual([key(1).publicKey]);
    for (const version of [1, 2]) {
      const certificate = certify(
        [1, 2, 3].map((index) => vote(key(index), { version: versionCid(version) })),
        fleet.members,
        RULES,
        1,
      )!;
      fleet.tell(3, 'peer-1', { v: 1, kind: 'certificate', certificate });
    }
    expect(fleet.validators[3]!.evidence).toHaveLength(3);
    expect(fleet.validators[3]!.certified).toHaveLength(1);
  });

  it('forgets votes for heights that were never certified, once its model is far above them', () => {
    for (const age of [3_000, 4_000]) {
      let rules = RULES;
      const fleet = new Fleet({ change: () => ({ rules: () => rules }) });
      const { certifier, evidence } = fleet.validators[0]!;
      certifier.advance(MODEL, 3_000);
      fleet.tell(0, 'peer-1', { v: 1, kind: 'vote', signed: vote(key(1), { age: 3_000 }) });
      certifier.advance(MODEL, age);
      certifier.tick();
      rules = { ...RULES, everyAge: 1_000 }; // now votes for 3000 are handled again
      fleet.tell(0, 'peer-1', {
        v: 1,
        kind: 'vote',
        signed: vote(key(1), { age: 3_000, version: versionCid(2) }),
      });
      expect(evidence).toHaveLength(age === 3_000 ? 1 : 0);
    }
  });

  it('ignores messages of later releases and does not blame their senders', () => {
    const { certifier } = new Fleet().validators[0]!;
    expect(certifier.handle(encode({ v: 3, kind: 'vote', more: true }), 'peer-1')).toBe('ignored');
    expect(certifier.handle(encode({ v: 1, kind: 'vote', more: true }), 'peer-1')).toBe('malformed');
  });

  it('knows earlier certificates after a restart', async () => {
    const fleet = new Fleet();
    const known = [
      certify(
        [0, 1, 2].map((index) => vote(key(index))),
        fleet.members,
        RULES,
        1,
      )!,
    ];
    const again = new Fleet({ change: () => ({ known }) });
    expect(again.validators[0]!.certifier.latest(MODEL)).toEqual(known[0]);
    again.advance(100);
    await again.seconds(20);
    expect(again.messages('vote')).toEqual([]);
  });

  it('keeps the newest certificate while the charter does not contain the model', () => {
    let rules: typeof RULES | undefined;
    const certificate = certify(
      [0, 1, 2].map((index) => vote(key(index), { age: 300 })),
      new Fleet().members,
      RULES,
      1,
    )!;
    const fleet = new Fleet({ change: () => ({ rules: () => rules, known: [certificate] }) });
    const { certifier, certified } = fleet.validators[0]!;
    certifier.tick();
    rules = RULES;
    expect(certifier.latest(MODEL)).toEqual(certificate);
    const older = { ...certificate, age: 200 };
    expect(fleet.tell(0, 'peer-1', { v: 1, kind: 'certificate', certificate: older })).toBe('ignored');
    expect(certified).toEqual([]);
  });

  it('accepts a certificate from before everyAge was changed', () => {
    const fleet = new Fleet();
    const certificate = certify(
      [0, 1, 2].map((index) => vote(key(index), { age: 70 })),
      fleet.members,
      RULES,
      1,
    )!;
    expect(fleet.tell(0, 'peer-1', { v: 1, kind: 'certificate', certificate })).toBe('taken');
    expect(fleet.validators[0]!.certified).toHaveLength(1);
  });

  it('skips a height when its signer refuses because it voted before a restart', async () => {
    const refuse = (): Promise<never> => Promise.reject(Object.assign(new Error('refused'), { code: 'DoubleVote' }));
    const fleet = new Fleet({ change: (index) => (index === 0 ? { sign: refuse } : {}) });
    fleet.advance(100);
    await fleet.seconds(20);
    expect(fleet.validators[0]!.certified).toHaveLength(1);
    expect(votesOf(fleet.validators[0]!.certified[0]!).map((one) => one.vote.voter)).not.toContain(key(0).publicKey);
  });

  it('goes on with the next height after two turns when too many others must not vote for one', async () => {
    const fleet = new Fleet({
      change: (index, { sign }) => ({
        sign: (wanted) =>
          index < 2 && wanted.age < 200
            ? Promise.reject(Object.assign(new Error('refused'), { code: 'DoubleVote' }))
            : sign(wanted),
      }),
    });
    fleet.advance(100);
    await fleet.seconds(5);
    fleet.advance(210);
    await fleet.seconds(17);
    for (const { certified } of fleet.validators) expect(certified.map(({ age }) => age)).toEqual([200]);
  });

  it('only accepts certificates when it is not a member', async () => {
    const fleet = new Fleet({
      change: (index) => (index === 0 ? { self: { peerId: 'observer', stakeKey: key(9).publicKey } } : {}),
    });
    fleet.advance(100);
    await fleet.seconds(30);
    expect(fleet.validators[0]!.certified).toHaveLength(1);
    expect(
      fleet
        .messages('vote')
        .some((message) => message.kind === 'vote' && message.signed.vote.voter === key(9).publicKey),
    ).toBe(false);
  });

  it('sends nothing after it was stopped', async () => {
    const fleet = new Fleet();
    await fleet.validators[0]!.certifier.stop();
    fleet.validators[0]!.certifier.advance(MODEL, 100);
    expect(fleet.tell(0, 'peer-1', proposal(1, 100))).toBe('ignored');
    expect(fleet.sent).toEqual([]);
  });
});

describe('heights with a voting set', () => {
  const members = Array.from({ length: 5 }, (_, index) => ({ stakeKey: key(index).publicKey, weight: 1 }));
  const old = votingSetOf(members.slice(0, 3))!;
  const newer = votingSetOf(members)!;
  const isSet = (set: VotingSet): VotingRule => ({ kind: 'set', digest: set.digest, set });
  /** The old set up to 299, the newer one from 500 on, none in between. */
  const ruleAt = (height: number): VotingRule =>
    height < 300 ? isSet(old) : height < 500 ? { kind: 'closed' } : isSet(newer);
  const votingSet = (_model: string, height: number): VotingRule => ruleAt(height);

  it('are certified by votes of that set only, and closed heights are not certified', async () => {
    const fleet = new Fleet({ count: 5, change: () => ({ votingSet }) });
    for (const age of [200, 300, 400, 500]) {
      fleet.advance(age);
      await fleet.seconds(12);
    }
    for (const { certified } of fleet.validators) {
      expect(certified.map(({ age }) => age)).toEqual([200, 500]);
      expect(certified.map((one) => one.v === 2 && one.set)).toEqual([old.digest, newer.digest]);
    }
    expect(new Set(fleet.messages('vote').map(({ v }) => v))).toEqual(new Set([2]));
  });

  it('do not count votes and certificates of version 1, but notice double votes among both', () => {
    const fleet = new Fleet({ count: 5, change: () => ({ votingSet }) });
    const { certified, evidence } = fleet.validators[4]!;
    const votes = [0, 1, 2].map((index) => vote(key(index)));
    for (const signed of votes) fleet.tell(4, 'peer-0', { v: 1, kind: 'vote', signed });
    const certificate = certify(votes, members.slice(0, 3), RULES, 1)!;
    expect(fleet.tell(4, 'peer-0', { v: 1, kind: 'certificate', certificate })).toBe('ignored');
    const signed = setVote(key(0), old, { version: versionCid(2) });
    fleet.tell(4, 'peer-0', { v: 2, kind: 'vote', signed });
    expect(certified).toEqual([]);
    expect(evidence.map(({ a, b }) => [a.vote.voter, a.vote.v + b.vote.v])).toEqual([[key(0).publicKey, 3]]);
  });

  it('count a vote of version 2 also after one of version 1 for the same version', () => {
    const fleet = new Fleet({ count: 5, change: () => ({ votingSet }) });
    for (const index of [0, 1]) {
      fleet.tell(4, `peer-${index}`, { v: 1, kind: 'vote', signed: vote(key(index)) });
      fleet.tell(4, `peer-${index}`, { v: 2, kind: 'vote', signed: setVote(key(index), old) });
    }
    expect(fleet.validators[4]!.certified.map(({ age }) => age)).toEqual([100]);
  });

  it('accept a certificate once the charter names its voting set', () => {
    let rule: VotingRule = { kind: 'closed' };
    const fleet = new Fleet({ count: 5, change: () => ({ votingSet: () => rule }) });
    const { certified, certifier } = fleet.validators[4]!;
    const certificate = certificateOf(
      [0, 1].map((index) => setVote(key(index), old)),
      old,
    )!;
    const tell = (): string => fleet.tell(4, 'peer-0', { v: 2, kind: 'certificate', certificate });
    expect(tell()).toBe('taken');
    rule = isSet(newer);
    certifier.tick();
    expect(certified).toEqual([]);
    rule = isSet(old);
    certifier.tick();
    expect(certified).toEqual([certificate]);
  });

  it('get a certificate that is too large for gossip from the peer that announced it, and blame it for a forged one', async () => {
    const set = votingSetOf(members)!;
    const good = certificateOf(
      [0, 1, 2, 3].map((index) => setVote(key(index), set)),
      set,
    )!;
    const forged = { ...good, signatures: good.signatures.toReversed() };
    const blamed: string[] = [];
    const fleet = new Fleet({
      count: 5,
      change: () => ({
        votingSet: () => isSet(set),
        fetch: async (peer) => (peer === 'peer-1' ? forged : good),
        onForged: (peer) => blamed.push(peer),
      }),
    });
    const { certified, certifier } = fleet.validators[4]!;
    const { signatures: _, voters: __, ...named } = good;
    for (const peer of ['peer-1', 'peer-2']) {
      expect(fleet.tell(4, peer, { ...named, kind: 'certified' })).toBe('taken');
      certifier.tick();
      await certifier.idle();
    }
    expect(blamed).toEqual(['peer-1']);
    expect(certified).toEqual([good]);
  });

  it('tell when a vote of the local stake key comes from others, unless this certifier has asked for it', async () => {
    const heard: number[] = [];
    const fleet = new Fleet({
      count: 5,
      change: (index) => ({ votingSet, ...(index === 0 ? { onOwnVote: ({ age }) => heard.push(age) } : {}) }),
    });
    fleet.advance(100);
    await fleet.seconds(15);
    expect(fleet.validators[0]!.certified).toHaveLength(1);
    expect(heard).toEqual([]);
    fleet.tell(0, 'peer-1', { v: 2, kind: 'vote', signed: setVote(key(0), old, { age: 200 }) });
    expect(heard).toEqual([200]);
    expect(fleet.validators[0]!.certifier.votedAge(MODEL)).toBe(200);
  });
});
