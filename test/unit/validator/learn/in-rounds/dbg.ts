const expect=(v,s)=>({toBeLessThanOrEqual(x){if(!(v<=x))throw Error(s+' rounds '+v)},toBeGreaterThanOrEqual(x){if(!(v>=x))throw Error(s+' updates '+v)},toBeLessThan(x){if(!(v<x))throw Error(s+' distance '+v)}});
import { seeded } from '../../../../../src/lib/base/index.ts';
import { TestFleet, UPDATE_MS } from './fleet.ts';

const PHASES = 3;
const PHASE_MS = 1200;
/** It covers one wait for members that have fallen silent, and a few rounds. */
const CALM_MS = 3500;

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
  await fleet.run(CALM_MS);
  const updates = await fleet.updatesIn(10 * UPDATE_MS);

  const honest = fleet.members.filter((_, index) => index !== liar && !older.includes(index));
  const rounds = honest.map(({ round = Number.NaN }) => round);
  globalThis.last={size,older,liar,updates,m:fleet.members.map(m=>[m.round,m.gossips,JSON.stringify(m.starts.slice(-3).map(s=>s.map(x=>+x.toFixed(2))))].join(' '))};
  const said = `seed ${seed}`;
  expect(Math.max(...rounds) - Math.min(...rounds), said).toBeLessThanOrEqual(1);
  expect(Math.min(...updates.slice(0, honest.length)), said).toBeGreaterThanOrEqual(9);
  // Each merges the weights of gossip at another time, so they stay less than an update apart.
  expect(fleet.distance(honest), said).toBeLessThan(older.length === 0 ? 1e-4 : 1);
  for (const { stop } of fleet.members) stop.abort();
}
