import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { EMPTY_HISTORY } from '../../../../src/validator/volume/history-store.ts';
import { Fleet, type Member } from './fleet.ts';

/** A fleet that serves version 100, and holds version 200 back. */
function holding(): Fleet {
  const fleet = new Fleet({});
  fleet.certify('good', 0.86);
  fleet.certify('shuffled', 0.44);
  return fleet;
}

describe('without a gate', () => {
  it('each best version answers, and the last one before each change is kept, three by default', () => {
    const fleet = new Fleet(undefined);
    for (const data of ['a', 'b', 'c', 'd', 'e']) for (const accuracy of [0.4, 0.5]) fleet.certify(data, accuracy);
    expect([fleet.approved, fleet.earlier]).toEqual([[1000], [800, 600, 400]]);
  });

  it('the served version is kept if another one was pinned while the validator was stopped', () => {
    const fleet = new Fleet(undefined);
    for (const data of ['a', 'b']) fleet.certify(data, 0.8);
    const member = fleet.members[0]!;
    const pin = { isPinned: true, pinned: { cid: 'v100', age: 100 } };
    fleet.step(member, { ...pin, isReadingManifests: true, runDigestOf: (cid) => (cid === 'v100' ? 'a' : undefined) });
    fleet.step(member, pin);
    expect(member.history).toMatchObject({ approved: { age: 100 }, earlier: [{ age: 200 }] });
  });

  it('a lost version leaves the history', () => {
    const fleet = new Fleet(undefined);
    for (const data of ['a', 'b', 'c']) fleet.certify(data, 0.8);
    fleet.lost.add('v200');
    fleet.settle();
    expect(fleet.earlier).toEqual([100]);
  });
});

describe('a gate', () => {
  it('holds a worse version back on trainers and servers, and gives the figures', () => {
    const fleet = holding();
    expect(fleet.approved).toEqual([100]);
    expect(fleet.heldBack).toMatchObject({
      age: 200,
      state: 'worse',
      comparison: { value: 0.44, needed: expect.closeTo(0.68) },
    });
  });

  it.each([
    ['holds a good version back if the served one is wrong on most of its rows', 0.14, 100],
    ['takes a served version that only guesses on the new rows for no sign of reversed labels', 0.42, 200],
    ['waits until the served version is measured on the new rows', undefined, 100],
  ])('%s', (_, value, approved) => {
    const fleet = new Fleet({});
    fleet.certify('good', 0.86);
    fleet.servedNow =
      value === undefined ? value : { metrics: { balancedAccuracy: value }, baseline: { balancedAccuracy: 0.5 } };
    fleet.certify('next', 0.86);
    expect([fleet.approved, fleet.heldBack?.reversed?.value]).toEqual([[approved], value === 0.14 ? value : undefined]);
  });

  it('lets the run pass once it is good enough, and then follows its better versions', () => {
    const fleet = holding();
    fleet.certify('shuffled', 0.7);
    expect([fleet.approved, fleet.earlier]).toEqual([[300], [100]]);
    fleet.certify('shuffled', 0.8, false);
    expect([fleet.approved, fleet.earlier, fleet.heldBack]).toEqual([[400], [100], undefined]);
  });

  it('keeps the lead of a version of code, which is measured again on rows that may be others', () => {
    const fleet = new Fleet({}, 1, 0);
    fleet.certify('good', 0.86);
    const member = fleet.members[0]!;
    member.history = {
      ...member.history,
      approved: { ...member.history.approved!, metrics: { balancedAccuracy: 0.86 } },
    };
    member.accuracy = 0.5;
    fleet.step(member, { hasUnseenRows: true });
    expect(member.history.approved?.lead?.value).toBe(0.86);
  });

  it('compares the next export with the served version, and not with the held-back one', () => {
    const fleet = holding();
    fleet.certify('also bad', 0.55);
    expect(fleet.approved).toEqual([100]);
  });

  it('also applies when the data of the served version are sent again', () => {
    const fleet = holding();
    fleet.members[0]!.isUp = false;
    fleet.certify('good', 0.6);
    expect(fleet.approved).toEqual([100]);
  });

  it('applies on a validator that was away for all of the run between them', () => {
    const fleet = new Fleet({});
    fleet.certify('good', 0.86);
    const away = fleet.members[0]!;
    away.isUp = false;
    fleet.certify('shuffled', 0.44);
    fleet.certify('good', 0.6);
    fleet.step(away, { opinions: [] });
    expect(away.history.approved?.age).toBe(100);
  });

  it('is not lowered by a trainer that reports a small lead of the served version', () => {
    const fleet = holding();
    const [liar, honest, other] = fleet.members as [Member, Member, Member];
    const heldBack = liar.opinion!.heldBack!;
    const lead = { metric: 'balancedAccuracy', value: 0.1, baseline: 0.5 } as const;
    liar.opinion = { approves: 200, heldBack: { ...heldBack, approved: { ...heldBack.approved, lead } } };
    other.history = EMPTY_HISTORY;
    for (const member of [other, other, honest, other]) fleet.step(member);
    expect(fleet.approved).toEqual([100]);
  });

  it.each([
    [[0.9, 0.5, 0.5], 100],
    [[0.9, 0.9, 0.5], 200],
    [[0.9, 0.5], 100],
  ])('follows most trainers if they measure %j', (measured, approved) => {
    const fleet = new Fleet({}, measured.length);
    fleet.certify('good', 0.86);
    for (const [index, accuracy] of measured.entries()) fleet.members[index]!.accuracy = accuracy;
    fleet.certify('next', 0.7);
    expect(fleet.approved).toEqual([approved]);
  });

  it('uses the lead of the version before, if the served one was not measured in time', () => {
    const fleet = new Fleet({});
    fleet.certify('good', 0.86);
    fleet.certify('good', 0.87, false);
    fleet.certify('next', 0.85);
    expect(fleet.approved).toEqual([300]);
  });

  it('holds everything back if no version of the served run was measured', () => {
    const fleet = new Fleet({});
    fleet.certify('good', 0.86, false);
    fleet.certify('next', 0.99);
    expect([fleet.approved, fleet.heldBack?.state]).toEqual([[100], 'incomparable']);
  });
});

describe('new own data, which manifests do not show,', () => {
  /** Version 100 answers, and is measured once more, on shuffled labels. */
  function shuffled(): Fleet {
    const fleet = Object.assign(new Fleet({}), { ownDataAge: 0 });
    fleet.certify('own', 0.86);
    fleet.ownDataAge = 150;
    for (const member of fleet.members) member.accuracy = 0.5;
    fleet.settle();
    return fleet;
  }

  it('are compared with the lead that the served version had on the earlier rows', () => {
    const fleet = shuffled();
    fleet.certify('own', 0.9);
    expect([fleet.approved, fleet.heldBack?.comparison?.served.value]).toEqual([[100], 0.86]);
  });

  it('leave that lead alone while they are read again, as when the next site gets its file', () => {
    const fleet = shuffled();
    fleet.step(fleet.members[0]!, { ownDataAge: undefined });
    expect(fleet.members[0]!.history.approved?.lead?.value).toBe(0.86);
  });

  it('are compared with the lead in the charter by a successor that never had the earlier rows', () => {
    const fleet = shuffled();
    const successor = fleet.members[0]!;
    const { lead, ...approved } = successor.history.approved!;
    successor.history = { ...successor.history, approved };
    fleet.step(successor, { chartered: { approved: { version: approved.cid, age: 100, lead: lead! }, earlier: [] } });
    expect(successor.history.approved?.lead?.value).toBe(0.86);
  });

  it.each([
    ['no trainer has read its data', { otherOwnDataAges: [] }],
    ['the trainer with the new data has not been heard', { otherOwnDataAges: [0], isListening: true }],
  ])('are not overlooked after a restart, while %s', (_, heard) => {
    const fleet = shuffled();
    const away = fleet.members[0]!;
    away.isUp = false;
    fleet.certify('own', 0.9);
    fleet.step(away, { ownDataAge: undefined, opinions: [], ...heard });
    expect([away.history.approved?.age, away.opinion?.heldBack?.state]).toEqual([100, 'measuring']);
  });
});

it('nothing is approved in place of a pinned version whose manifest has not arrived', () => {
  const fleet = new Fleet(undefined);
  for (const data of ['good', 'shuffled']) fleet.certify(data, 0.8);
  fleet.change({ pinned: 100 });
  const member = Object.assign(fleet.members[0]!, { history: EMPTY_HISTORY });
  fleet.step(member, { pinned: undefined });
  fleet.step(member);
  expect([fleet.approved, fleet.earlier]).toEqual([[100], []]);
});

describe('a promotion', () => {
  it('overrides the gate for one run only', () => {
    const fleet = holding();
    fleet.change({ gate: { promoted: 200 } });
    expect([fleet.approved, fleet.earlier]).toEqual([[200], [100]]);
    fleet.certify('worse still', 0.1);
    expect(fleet.approved).toEqual([200]);
  });

  it('is needed after every change with Manual, but not for the first version', () => {
    const fleet = new Fleet({ promotion: 'Manual' });
    fleet.certify('good', 0.86);
    fleet.certify('better', 0.95);
    expect([fleet.approved, fleet.heldBack?.state]).toEqual([[100], 'manual']);
    fleet.change({ gate: { promotion: 'Manual', promoted: 200 } });
    expect(fleet.approved).toEqual([200]);
  });

  it('of a version that does not exist yet has no effect', () => {
    const fleet = holding();
    fleet.change({ gate: { promoted: 9999 } });
    expect(fleet.approved).toEqual([100]);
  });
});

it('after a rollback, the version that was replaced is kept, and the gate compares with the pinned one', () => {
  const fleet = new Fleet(undefined);
  fleet.certify('good', 0.86);
  fleet.certify('shuffled', 0.44);
  fleet.change({ pinned: 100 });
  expect([fleet.approved, fleet.earlier]).toEqual([[100], [200]]);
  fleet.change({ pinned: undefined, gate: {} });
  expect([fleet.approved, fleet.heldBack?.state]).toEqual([[100], 'worse']);
});

it('a version that was rolled back does not return when one edit removes the pin and brings new data', () => {
  const fleet = new Fleet({});
  fleet.certify('good', 0.86);
  fleet.certify('swapped classes', 0.86);
  fleet.change({ pinned: 100 });
  fleet.change({ pinned: undefined, nextData: 'corrected' });
  expect(fleet.approved).toEqual([100]);
  fleet.certify('corrected', 0.87);
  expect(fleet.approved).toEqual([300]);
});

describe('a validator with an empty volume never approves the held-back version', () => {
  it('if the others tell it, even if most have lost theirs', () => {
    const fleet = holding();
    for (const member of fleet.members.slice(1)) Object.assign(member, { history: EMPTY_HISTORY, opinion: undefined });
    for (const member of fleet.members) fleet.step(member);
    expect(fleet.approved).toEqual([100]);
  });

  it.each([
    ['none', undefined],
    ['an old one', { version: { cid: 'v100', age: 100 }, runDigest: 'a', validationLoss: 0.1, score: undefined }],
  ])('if the trainers have restarted, and have read %s of their manifests', (_, candidate) => {
    const fleet = holding();
    const server = Object.assign(fleet.members[3]!, { history: EMPTY_HISTORY });
    for (const trainer of fleet.members.slice(0, 3)) fleet.step(trainer, { candidate, isReadingManifests: true });
    fleet.step(server);
    expect(fleet.approved).toEqual([100]);
    expect(fleet.heldBack).toMatchObject({ age: 200, state: 'worse' });
  });

  it('if the trainers approve the version of the charter, and do not know of another yet', () => {
    const fleet = holding();
    fleet.chartered = { approved: { version: 'v100', age: 100 }, earlier: [] };
    for (const trainer of fleet.members.slice(0, 3)) trainer.opinion = { approves: 100 };
    fleet.step(Object.assign(fleet.members[3]!, { history: EMPTY_HISTORY }));
    expect(fleet.approved).toEqual([100]);
  });

  it('if only the charter tells it', () => {
    const fleet = holding();
    fleet.chartered = { approved: { version: 'v100', age: 100 }, isHeld: true, earlier: [] };
    for (const member of fleet.members) Object.assign(member, { history: EMPTY_HISTORY, opinion: undefined });
    fleet.settle(1);
    expect(fleet.approved).toEqual([100]);
  });

  it.each([
    ['another trainer', undefined, true],
    ['the charter', { approved: { version: 'v100', age: 100 }, isHeld: true, earlier: [] } as const, false],
  ])('if one trainer lies, and %s tells it', (_, chartered, isUp) => {
    const fleet = Object.assign(holding(), { chartered });
    const [member, liar, other] = fleet.members as [Member, Member, Member];
    member.history = EMPTY_HISTORY;
    liar.opinion = { approves: 200 };
    other.isUp = isUp;
    for (let round = 0; round < 2; round++) fleet.step(member);
    expect(member.history.approved?.age).not.toBe(200);
  });

  it('before it has heard the others', () => {
    const fleet = holding();
    const member = Object.assign(fleet.members[0]!, { history: EMPTY_HISTORY });
    fleet.step(member, { opinions: [], isListening: true });
    expect(member.history.approved).toBeUndefined();
  });
});

it('a server that missed a change learns of it from the charter when no trainer runs', () => {
  const fleet = new Fleet({});
  fleet.certify('good', 0.86);
  const server = fleet.members[3]!;
  server.isUp = false;
  fleet.certify('next', 0.85);
  for (const member of fleet.members) member.isUp = member === server;
  fleet.settle();
  expect(fleet.approved).toEqual([100]);
  fleet.chartered = { approved: { version: 'v200', age: 200 }, earlier: [] };
  fleet.settle();
  expect(fleet.approved).toEqual([200]);
});

it('all members agree after any exports, outages and lost volumes, and none ever approves a bad export', () => {
  const step = fc.record({
    isGood: fc.boolean(),
    versions: fc.integer({ min: 1, max: 3 }),
    member: fc.nat(3),
    fault: fc.constantFrom('none', 'away', 'lost volume'),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 8 }), (steps) => {
      const fleet = new Fleet({});
      const good = [fleet.certify('first', 0.86)];
      for (const [index, { isGood, versions, member, fault }] of steps.entries()) {
        const struck = fleet.members[member]!;
        struck.isUp = fault === 'none';
        for (let version = 0; version < versions; version++) {
          const age = fleet.certify(`export ${index}`, (isGood ? 0.8 : 0.45) + version / 100);
          if (isGood) good.push(age);
        }
        Object.assign(struck, { isUp: true }, fault === 'lost volume' && { history: EMPTY_HISTORY });
        fleet.step(struck);
        expect(good).toContain(struck.history.approved?.age);
        fleet.settle();
        expect(fleet.approved).toEqual([good.at(-1)]);
      }
    }),
    { seed: 1, numRuns: 200 },
  );
});

describe('after a rollback behind a convicted worker', () => {
  /** Versions 100, 200 and 300 have answered, each for other data. */
  function historyAfter(age: number, mayAnswer: boolean) {
    const fleet = new Fleet({});
    for (const data of ['a', 'b', 'c']) fleet.certify(data, 0.8);
    const [member] = fleet.members as [Member];
    const restored = mayAnswer ? { cid: `v${age}`, age } : undefined;
    fleet.step(member, { candidate: undefined, rollback: { restored, isWithdrawn: (version) => version.age > age } });
    return member.history;
  }

  it('the restored version is approved, with a lead for the gate, and withdrawn ones leave the history', () => {
    expect(historyAfter(150, true)).toMatchObject({
      approved: { age: 150, lead: { value: 0.8 } },
      earlier: [{ age: 100 }],
    });
  });

  it('the last version that has answered stands in for one that the gate held back', () => {
    expect(historyAfter(150, false).approved?.age).toBe(100);
  });
});
