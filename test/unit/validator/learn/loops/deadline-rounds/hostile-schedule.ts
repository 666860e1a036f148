import { expect } from 'vitest';
import { seeded } from '../../../../../../src/lib/base/index.ts';
import { TestFleet, UPDATE_MS } from './fleet.ts';

const PHASES = 3;
const PHASE_MS = 1200;
/** A wait for lost messages lasts ten rounds, and the slowest rounds here take 900 ms. */
const MAX_CALM_MS = 12_000;
/** After that wait, they may need this many rounds to reunite. */
const CALM_UPDATES = 12;

/**
 * Loses and delays messages, splits the fleet, slows down and restarts members, and lets one lie about its round. Then only the liar goes on.
 * Every fourth fleet has a validator that does not know rounds.
 */
export async function expectToReunite(seed: number): Promise<void> {
  const random = seeded(seed);
  const below = (limit: number): number => Math.floor(random() * limit);
  const size = 2 + below(6);
  const older = seed % 4 === 0 && size > 2 ? [size - 1] : [];
  const liar = size - older.length >= 4 && random() < 0.5 ? size - 1 - older.length : undefined;
  const fleet = new TestFleet(size, older);
  const calm = { ...fleet.faults };
  fleet.faults.claimedRound = (from, round) => (from === liar ? Math.max(0, round + below(7) ** 4 - 3) : round);
  for (let phase = 0; phase < PHASES; phase++) {
    const [lost, cut, slow] = [random() ** 2, random() < 0.4 ? below(size) : 0, below(size)];
    fleet.faults.updateMs = (member) => UPDATE_MS * (0.5 + random()) * (member === slow ? 1 + below(6) : 1);
    fleet.faults.delayMs = (from, to) => (random() < lost || from < cut !== to < cut ? undefined : 400 * random() ** 6);
    for (let member = 0; member < size; member++) if (random() < 0.25) fleet.restart(member);
    await fleet.run(PHASE_MS);
  }
  const lyingOn = (from: number, round: number): number => (from === liar ? round + 1000 : round);
  Object.assign(fleet.faults, calm, { claimedRound: lyingOn });
  const due = fleet.members.map(({ starts }) => starts.length + CALM_UPDATES);
  const isWaiting = (): boolean => fleet.members.some(({ starts }, index) => starts.length < (due[index] ?? 0));
  for (let waited = 0; waited < MAX_CALM_MS && isWaiting(); waited += UPDATE_MS) await fleet.run(UPDATE_MS);
  const updates = await fleet.updatesIn(10 * UPDATE_MS);

  const honest = fleet.members.filter((_, index) => index !== liar && !older.includes(index));
  const rounds = honest.map(({ round = Number.NaN }) => round);
  const said = `seed ${seed}`;
  expect(Math.max(...rounds) - Math.min(...rounds), said).toBeLessThanOrEqual(1);
  expect(Math.min(...updates.slice(0, honest.length)), said).toBeGreaterThanOrEqual(9);
  // Each merges the weights of gossip at another time, so they stay less than an update apart.
  expect(fleet.distance(honest), said).toBeLessThan(older.length === 0 ? 1e-4 : 1);
  for (const { stop } of fleet.members) stop.abort();
}
