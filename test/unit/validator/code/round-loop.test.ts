import { describe, expect, it } from 'vitest';
import { checkSchedule } from './random-schedules.ts';
import { type Member, type Simulated, simulate, weightOfFedAvg } from './simulated-rounds.ts';

const ROUND_MS = 5_000;
const ROUNDS = 14;
const ALL_ROUNDS = Array.from({ length: ROUNDS }, (_, at) => at + 1);
const usual: Member = { roundMs: () => ROUND_MS };
const slow: Member = { roundMs: () => 4 * ROUND_MS };

const withFourth = (fourth: Member, code = {}) =>
  simulate({ seed: 1, members: [usual, usual, usual, fourth], rounds: ROUNDS, code });

function expectFedAvg(states: readonly Simulated[]): void {
  const [first, ...others] = states.map(({ weights }) => weights.get(ROUNDS)!);
  expect(others).toEqual(others.map(() => first));
  for (const weight of first!) expect(weight).toBeCloseTo(weightOfFedAvg(states.length, ROUNDS), 6);
}

describe('rounds', () => {
  it('of equal members are FedAvg, with one evaluation each, and give all the same bits for a version', async () => {
    const states = await withFourth(usual);
    expectFedAvg(states);
    // The first weights and the result of the first training are evaluated too.
    expect(states.map(({ evaluations }) => evaluations)).toEqual(states.map(() => ROUNDS + 2));
    for (const age of [5, 10]) expect(new Set(states.map(({ weights }) => `${weights.get(age)}`)).size).toBe(1);
  });

  it('wait for a member that is late now and then', async () => {
    const states = await withFourth({ roundMs: (round) => ROUND_MS * (round % 3 === 0 ? 2.5 : 1) });
    expect(states[3]!.trained).toEqual(ALL_ROUNDS);
    expectFedAvg(states);
  });

  it('go on without a slow member, whose work still has its share', async () => {
    const states = await withFourth(slow);
    expect(states[0]!.trained).toEqual(ALL_ROUNDS);
    expect(states[3]!.trained.length).toBeLessThan(ROUNDS / 2);
    expect(states[0]!.endedAt).toBeLessThan(0.5 * ROUNDS * 4 * ROUND_MS);
    const [fast = 0, , , late = 0] = states[3]!.weights.get(ROUNDS)!;
    expect(states[0]!.weights.get(ROUNDS)).toEqual(states[3]!.weights.get(ROUNDS));
    expect(fast).toBeCloseTo(weightOfFedAvg(4, ROUNDS), 1);
    // Its changes were made to older weights, so they go a little too far.
    expect(late).toBeGreaterThan(weightOfFedAvg(4, ROUNDS));
    expect(late).toBeLessThan(1.05);
  });

  it('wait for a very slow member once its change is used up', async () => {
    const states = await withFourth({ roundMs: () => 12 * ROUND_MS });
    const { trained } = states[3]!;
    expect(Math.max(...trained.map((round, at) => round - (trained[at - 1] ?? 0)))).toBe(4);
  });

  it('are complete again when a slow member has recovered', async () => {
    const states = await withFourth({ roundMs: (round) => ROUND_MS * (round < 3 ? 4 : 1) });
    expect(states[3]!.trained.slice(-6)).toEqual(ALL_ROUNDS.slice(-6));
  });

  it('wait for a slow member with code.completeRounds', async () => {
    expectFedAvg(await withFourth(slow, { completeRounds: true }));
  });

  it('of two members wait for the slow one', async () => {
    expectFedAvg(await simulate({ seed: 1, members: [usual, slow], rounds: ROUNDS }));
  });

  it('allow a proposal for a height only when its rounds have settled, or the run is over', async () => {
    const schedule = { seed: 1, members: [usual], rounds: 7 };
    const mayPropose = async (limitMs?: number) => {
      const [{ loop } = {}] = await simulate(schedule, limitMs);
      return [5, 10].map((height) => loop?.hasReached(height));
    };
    expect(await mayPropose(4.5 * ROUND_MS)).toEqual([false, false]);
    expect(await mayPropose(5.5 * ROUND_MS)).toEqual([true, false]);
    expect(await mayPropose()).toEqual([true, true]);
  });

  it('end with reunited replicas in schedules with lost, late, lying and restarted members', async () => {
    for (let seed = 1; seed <= 24; seed++) await checkSchedule(seed);
  });

  it('keep the work of a slow member, also in the last round, if partners change', async () => {
    for (const seed of [248, 344]) await checkSchedule(seed);
  });
});
