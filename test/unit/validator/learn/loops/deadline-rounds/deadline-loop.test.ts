import { describe, expect, it, vi } from 'vitest';
import { MAX_IN_ROUNDS } from '../../../../../../src/api/index.ts';
import { TestFleet, TIMEOUT_MS, UPDATE_MS } from './fleet.ts';
import { expectToReunite } from './hostile-schedule.ts';

/** A fleet whose members have found each other. */
async function fleetInStep(size: number, older?: readonly number[]): Promise<TestFleet> {
  const fleet = new TestFleet(size, older);
  await fleet.run(5 * UPDATE_MS);
  return fleet;
}

/** How much the updates of each validator move the weights of the first in this time. */
async function progressIn(fleet: TestFleet, milliseconds: number): Promise<readonly number[]> {
  const before = fleet.members[0]?.starts.at(-1) ?? [];
  await fleet.run(milliseconds);
  return (fleet.members[0]?.starts.at(-1) ?? []).map((weight, at) => weight - (before[at] ?? 0));
}

describe('training in rounds', () => {
  it('starts each update from the mean of all updates of the round before', async () => {
    const fleet = await fleetInStep(8);
    const [before = [], after = []] = fleet.members[0]?.starts.slice(-2) ?? [];
    for (const [at, weight] of after.entries()) expect(weight - (before[at] ?? 0)).toBeCloseTo(1 / 8, 5);
    expect(fleet.distance()).toBeLessThan(1e-5);
  });

  it('waits for a member that is a little slower', async () => {
    const fleet = await fleetInStep(4);
    fleet.faults.updateMs = (member) => (member === 3 ? 1.2 : 1) * UPDATE_MS;
    expect(await fleet.updatesIn(1210)).toEqual([10, 10, 10, 10]);
    expect(fleet.distance()).toBeLessThan(1e-5);
  });

  it('does not wait for a member that is four times slower, and keeps each of its updates', async () => {
    const fleet = await fleetInStep(4);
    fleet.faults.updateMs = (member) => (member === 3 ? 4 : 1) * UPDATE_MS;
    await fleet.run(1000);
    const [fast = 0, , , slow = 0] = await fleet.updatesIn(2020);
    expect(fast).toBe(20);
    expect(slow).toBeGreaterThanOrEqual(3);
    const [ofFast = 0, , , ofSlow = 0] = await progressIn(fleet, 3030);
    // Stale weights would undo a part of the progress of the others.
    expect(ofFast).toBeGreaterThan(30 / 3.3);
    expect(ofSlow / ofFast).toBeGreaterThan(0.12);
  });

  it('waits once for a majority that has fallen silent, and takes it back', async () => {
    const fleet = await fleetInStep(4);
    fleet.faults.isPaused = (member) => member > 0;
    await fleet.run(2300);
    expect(await fleet.updatesIn(1000)).toEqual([10, 0, 0, 0]);
    fleet.faults.isPaused = () => false;
    await fleet.run(1000);
    expect(fleet.distance()).toBeLessThan(1e-4);
  });

  it('gives a restarted member the weights of the others, and takes nothing from them', async () => {
    const fleet = await fleetInStep(4);
    await fleet.run(3000);
    fleet.restart(3);
    const [progress = 0] = await progressIn(fleet, 1010);
    expect(progress).toBeGreaterThan(2.4);
    expect(fleet.distance()).toBeLessThan(1e-4);
  });

  it.each([
    ['several trusted members', 4, 1, true],
    ['distrusted members', 4, 0.9, false],
    ['a single member', 2, 1, false],
  ])(
    'decides whether the weights of %s may replace its own after missed rounds',
    async (_, size, trust, mayReplace) => {
      const fleet = await fleetInStep(size);
      fleet.faults.trustIn = () => trust;
      fleet.faults.claimedRound = (from, round) => (from === 0 ? round : round + 5);
      const merge = vi.spyOn(fleet.members[0]!.participant, 'merge');
      await fleet.run(3 * UPDATE_MS);
      const relations = merge.mock.calls.map(([, sender]) => sender?.relation);
      expect(relations).toContain('ahead');
      expect(relations.includes('leader')).toBe(mayReplace);
    },
  );

  it('does not follow a single member to a later round', async () => {
    const fleet = await fleetInStep(4);
    fleet.faults.claimedRound = (from, round) => (from === 3 ? round + 1e6 : round);
    await fleet.run(1000);
    expect(fleet.members[0]?.round).toBeLessThan(20);
  });

  it('does not follow a single member where the others gossip', async () => {
    const fleet = await fleetInStep(4, [2, 3]);
    fleet.faults.claimedRound = (from, round) => (from === 1 ? round + 1e6 : round);
    await fleet.run(1000);
    expect(fleet.members[0]?.round).toBeLessThan(20);
  });

  it.each([Number.MAX_SAFE_INTEGER, 2 ** 40])('goes on in a fleet of three after a lie about round %i', async (lie) => {
    const fleet = await fleetInStep(3);
    fleet.faults.claimedRound = (from, round) => (from === 2 ? lie : round);
    await fleet.run(300);
    fleet.faults.claimedRound = (_, round) => round;
    await fleet.run(3000);
    expect(fleet.members[0]?.round).toBeLessThan(100);
    expect(fleet.distance()).toBeLessThan(1e-4);
  });

  it('does not give up its weights for younger ones of a later round', async () => {
    const fleet = await fleetInStep(3);
    await fleet.run(9000);
    fleet.faults.isPaused = (member) => member < 2;
    await fleet.run(3000);
    fleet.restart(2);
    await fleet.run(500);
    const [trained = 0] = fleet.members[0]?.participant.own.flat ?? [];
    fleet.faults.isPaused = () => false;
    await fleet.run(2000);
    expect(fleet.members[0]?.starts.at(-1)?.[0]).toBeGreaterThan(0.6 * trained);
  });

  it('sends no stale weights while its guard passes none of the newer ones', async () => {
    const fleet = await fleetInStep(4);
    Object.assign(fleet.faults, { refuses: (member: number) => member === 3 });
    fleet.faults.updateMs = (member) => (member === 3 ? 10 : 1) * UPDATE_MS;
    await fleet.run(500);
    fleet.faults.updateMs = () => UPDATE_MS;
    const [progress = 0] = await progressIn(fleet, 1515);
    expect(progress).toBeCloseTo(15 / 3, 0);
    fleet.faults.refuses = () => false;
    await fleet.run(1000);
    expect(fleet.distance()).toBeLessThan(1e-4);
  });

  it('does not stall if it starts on links that take several rounds', async () => {
    const fleet = new TestFleet(4);
    Object.assign(fleet.faults, { updateMs: () => 25, delayMs: () => 100 });
    await fleet.run(2000);
    expect(fleet.members.map(({ gossips }) => gossips)).toEqual(Array(4).fill('slow links'));
  });

  it('gossips if its messages time out', async () => {
    const fleet = new TestFleet(8);
    fleet.faults.delayMs = () => 2 * TIMEOUT_MS;
    await fleet.run(3.5 * TIMEOUT_MS);
    expect(fleet.members[0]?.gossips).toBe('slow links');
  });

  it('gossips with a validator that does not know rounds, and does not wait for it', async () => {
    const fleet = await fleetInStep(4, [3]);
    fleet.faults.updateMs = (member) => (member === 3 ? 1.2 : 1) * UPDATE_MS;
    expect((await fleet.updatesIn(2020))[0]).toBe(20);
    expect(fleet.members[0]?.starts.at(-1)?.[3]).toBeGreaterThan(1);
    expect(fleet.members[3]?.starts.at(-1)?.[0]).toBeGreaterThan(1);
  });

  it('gossips while messages take longer than training, and returns to rounds afterwards', async () => {
    const fleet = await fleetInStep(4);
    fleet.faults.delayMs = () => 3 * UPDATE_MS;
    await fleet.run(5000);
    expect(fleet.members.map(({ gossips }) => gossips)).toEqual(Array(4).fill('slow links'));
    expect((await fleet.updatesIn(1010))[0]).toBe(10);
    fleet.faults.delayMs = () => 1;
    await fleet.run(3000);
    expect(fleet.members.map(({ gossips }) => gossips)).toEqual(Array(4).fill(undefined));
    expect(fleet.distance()).toBeLessThan(1e-4);
  });

  it('gossips in a fleet that is too large for all to send to all', async () => {
    const fleet = new TestFleet(MAX_IN_ROUNDS + 1);
    await fleet.run(3 * UPDATE_MS);
    expect(fleet.members[0]).toMatchObject({ gossips: 'too many validators', round: undefined });
    expect(fleet.members[0]?.starts.at(-1)?.filter((weight) => weight > 0).length).toBeGreaterThan(1);
  });

  // With a simple majority as the quorum, the replicas of schedule 78 stay apart.
  it.each([3, 4, 78])('reunites the replicas in the hostile schedule %i', expectToReunite);
});
