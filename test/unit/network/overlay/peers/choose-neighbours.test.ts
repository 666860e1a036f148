import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  MAX_FULL_MESH_PEERS,
  planDials,
  rankNeighbours,
  redialDelayMs,
  TARGET_NEIGHBOURS,
} from '../../../../../src/network/overlay/peers/choose-neighbours.ts';
import { memberOf } from '../fleet.ts';

const membersOf = (size: number) =>
  Array.from({ length: size }, (_, i) => memberOf(`n-${i}`, `peer-${i}`, ['/ip4/10.0.0.1/tcp/1']));
const nobody: ReadonlySet<string> = new Set();

describe('backoff', () => {
  it('is between 0.5 and 15 s and grows', () => {
    fc.assert(
      fc.property(fc.nat(1000), fc.double({ min: 0, max: 1, maxExcluded: true, noNaN: true }), (failures, chance) => {
        const wait = redialDelayMs(failures, () => chance);
        expect(wait).toBeGreaterThanOrEqual(500);
        expect(wait).toBeLessThanOrEqual(15_000);
      }),
    );
    expect(redialDelayMs(0, () => 0)).toBe(500);
    expect(redialDelayMs(9, () => 0)).toBe(7500);
    expect(redialDelayMs(9, () => 0.999)).toBeGreaterThan(14_900);
  });
});

describe('the members to dial', () => {
  it('are all, with up to sixteen others', () => {
    const others = membersOf(MAX_FULL_MESH_PEERS);
    expect(planDials(rankNeighbours('me', others), new Map(), nobody, 0).dial).toHaveLength(MAX_FULL_MESH_PEERS);
  });

  it('are eight in a larger network', () => {
    const plan = planDials(rankNeighbours('me', membersOf(40)), new Map(), nobody, 0);
    expect(plan.dial).toHaveLength(TARGET_NEIGHBOURS);
  });

  it('do not include members in backoff, which are replaced by others', () => {
    const ranked = rankNeighbours('me', membersOf(40));
    const states = new Map(ranked.slice(0, 20).map((m, i) => [m.peerId, { notBefore: 1000 + i, dialing: false }]));
    const plan = planDials(ranked, states, nobody, 500);
    expect(plan.dial).toEqual(ranked.slice(20, 28));
    expect(plan.nextPlanAt).toBe(1000);
  });

  it('do not include those that are connected, being dialed, or without an address', () => {
    const [a, b, c, d] = membersOf(4);
    const plan = planDials(
      [a!, b!, { ...c!, addresses: [] }, d!],
      new Map([['peer-1', { notBefore: 0, dialing: true }]]),
      new Set(['peer-0']),
      0,
    );
    expect(plan.dial).toEqual([d]);
    expect(plan.nextPlanAt).toBeUndefined();
  });

  it('connect all peers of a large network', () => {
    fc.assert(
      fc.property(fc.integer({ min: 18, max: 80 }), fc.string(), (size, salt) => {
        const all = membersOf(size).map((m) => ({ ...m, peerId: `${salt}${m.peerId}` }));
        const links = new Map<string, Set<string>>(all.map((m) => [m.peerId, new Set()]));
        for (const { peerId } of all) {
          const others = all.filter((m) => m.peerId !== peerId);
          for (const { peerId: other } of planDials(rankNeighbours(peerId, others), new Map(), nobody, 0).dial) {
            links.get(peerId)!.add(other);
            links.get(other)!.add(peerId);
          }
        }
        const reached = new Set([all[0]!.peerId]);
        for (const peer of reached) for (const next of links.get(peer)!) reached.add(next);
        expect(reached.size).toBe(size);
      }),
      { numRuns: 20 },
    );
  });
});
