import { describe, expect, it } from 'vitest';
import type { CharterModel, JointCharter, Member } from '../../../../src/network/membership/index.ts';
import type { RefusedPeer, Report } from '../../../../src/network/overlay/index.ts';
import { jointReportOf } from '../../../../src/validator/joint/joint-report.ts';
import { type DisputeOptions, disputeOf } from '../../../../src/validator/refusals/dispute.ts';

const spec = { versions: { everyAge: 5, quorum: '2/3', minimumVoters: 2 } } as DisputeOptions['spec'];
const rejects = (peers: string, versions = 2, height = 30): RefusedPeer[] =>
  [...peers].map((peer) => ({ peer, versions, height, weights: 0, judged: 0, lasting: false }));
const reportWith = (model: object) => ({ models: [{ uid: 'uid', ...model }] }) as unknown as Report;

/** As `a` sees a run. Capitals are seats of other owners. */
function seen(refuses: Record<string, RefusedPeer[]>): DisputeOptions {
  const members = Object.keys(refuses).map(
    (peerId) => ({ peerId, name: `node-${peerId}`, stakeKey: peerId, weight: 1 }) as Member,
  );
  const ownerOf = (peer: string) => (peer < 'a' ? `owner-${peer}` : undefined);
  const partners = members.filter(({ peerId }) => ownerOf(peerId));
  return {
    uid: 'uid',
    spec,
    self: { peerId: 'a', owner: partners.length > 0 ? 'north' : undefined, refuses: refuses.a! },
    topology: {
      trainers: () => members,
      voters: () => members,
      partners: () => partners,
      ownerOf,
      report: (peer) => reportWith({ age: 20, refuses: refuses[peer] }),
    },
    certified: 15,
  };
}

describe('rejected versions', () => {
  const [ofA, ofC] = [rejects('a', 4), rejects('c', 4)];

  it.each([
    ['two reject each other', { a: rejects('b'), b: rejects('a') }, true],
    ['one height has failed', { a: rejects('b', 1, 20), b: rejects('a', 1, 20) }, false],
    ['only one of two rejects', { a: rejects('b', 4), b: [] }, false],
    ['a version has been certified since', { a: rejects('b'), b: rejects('a', 9, 15) }, false],
    ['one of four claims to reject all', { a: [], b: [], c: [], d: rejects('abcd', 99, 999) }, false],
    ['all reject one liar', { a: rejects('d'), b: rejects('d'), c: rejects('d'), d: rejects('abcd', 99, 999) }, false],
    ['two camps reject each other', { a: ofC, b: ofC, c: ofA, d: ofA }, true],
  ])('%s', (_, refuses, isDeadlocked) => {
    expect(disputeOf(seen(refuses))?.isDeadlocked ?? false).toBe(isDeadlocked);
  });

  it('name validators within the fleet, owners between owners, and no strangers', () => {
    const { refusals = [] } = disputeOf(seen({ a: rejects('bS'), b: [], S: rejects('az') })) ?? {};
    expect(refusals.map(({ by, of }) => `${by} ${of}`)).toEqual(['node-a node-b', 'north owner-S', 'owner-S north']);
  });

  it('are a deadlock for a validator without a seat when its own seat says so', () => {
    const options = seen({ a: [], b: [], S: [] });
    const afterWordOf = (seat: string) => {
      const report = (peer: string) => reportWith({ dispute: { isDeadlocked: peer === seat } });
      const topology = { ...options.topology, voters: () => options.topology.voters().slice(1), report };
      return disputeOf({ ...options, topology })?.isDeadlocked;
    };
    expect(['b', 'S'].map(afterWordOf)).toEqual([true, undefined]);
  });

  it('within a fleet are not shown to other owners', () => {
    const { models } = jointReportOf(reportWith({ refuses: rejects('bS'), dispute: {} }), {
      joint: {} as JointCharter,
      models: [{ uid: 'uid', spec: { ...spec, learning: {} } as CharterModel['spec'] }],
      isForeign: (peer) => peer === 'S',
      votingAge: () => undefined,
      evidence: {},
    });
    expect([models[0]?.refuses, models[0]?.dispute]).toEqual([rejects('S'), undefined]);
  });
});
