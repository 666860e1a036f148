import { createHash } from 'node:crypto';
import { backoffMs } from '../../../lib/base/index.ts';
import type { Member } from '../../membership/index.ts';

/** In a network with up to this many others, a peer connects to all of them. */
export const MAX_FULL_MESH_PEERS = 16;

/** In a larger network a peer chooses this many. Connections that others chose come on top, so the network stays connected. */
export const TARGET_NEIGHBOURS = 8;

const MIN_BACKOFF_MS = 500;
const MAX_BACKOFF_MS = 15_000;

/** Of two peers that can dial each other, one waits this long. Otherwise both would dial and have two connections. */
export const SECOND_DIALER_DELAY_MS = 1500;

/**
 * Pause before the next dial after a number of failures in a row (0: just disconnected). It grows from 0.5 to 15 s. Half of it is random, so
 * that the peers of a fleet do not all dial at the same time.
 */
export function redialDelayMs(failures: number, random: () => number): number {
  const limit = backoffMs(failures + 1, MIN_BACKOFF_MS, MAX_BACKOFF_MS);
  return Math.max(MIN_BACKOFF_MS, limit / 2 + (random() * limit) / 2);
}

/** Sorts the others by a hash of each pair, so that every peer prefers different neighbours. */
export function rankNeighbours(self: string, others: readonly Member[]): readonly Member[] {
  if (others.length <= MAX_FULL_MESH_PEERS) return others;
  const rank = new Map(others.map((m) => [m.peerId, pairHash(self, m.peerId)]));
  return [...others].sort((a, b) => ((rank.get(a.peerId) ?? '') < (rank.get(b.peerId) ?? '') ? -1 : 1));
}

/**
 * Groups in each of which a peer needs neighbours: servers, and the members that selectors tell apart. Otherwise a large fleet would
 * displace the connections among a few trainers.
 */
export const neighbourGroups = (others: readonly Member[]): readonly (readonly Member[])[] => [
  ...Map.groupBy(others, ({ role, labels }) => JSON.stringify([role === 'server', labels])).values(),
];

/** Dials to one peer. */
export interface DialState {
  /** Milliseconds before which it is not dialed again, on a clock that never goes back. */
  readonly notBefore: number;
  readonly dialing: boolean;
}

/** Members to dial now, and when to plan again. */
export interface DialPlan {
  readonly dial: readonly Member[];
  /** On the same clock; undefined: when something changes. */
  readonly nextPlanAt: number | undefined;
}

/**
 * Chooses members to dial: goes through the ranking until enough are connected, being dialed, or chosen. Members in backoff are skipped, so
 * that unreachable ones are replaced by others.
 * @param ranked other members, preferred ones first. Members without addresses are not dialed, but they can dial us.
 */
export function planDials(
  ranked: readonly Member[],
  states: ReadonlyMap<string, DialState>,
  connected: ReadonlySet<string>,
  now: number,
  isFullMesh = false,
): DialPlan {
  const enough = isFullMesh || ranked.length <= MAX_FULL_MESH_PEERS ? ranked.length : TARGET_NEIGHBOURS;
  const dial: Member[] = [];
  let had = 0;
  let nextPlanAt: number | undefined;
  for (const member of ranked) {
    if (had >= enough) break;
    const state = states.get(member.peerId);
    if (connected.has(member.peerId) || state?.dialing) {
      had += 1;
    } else if (member.addresses.length > 0) {
      const notBefore = state?.notBefore ?? 0;
      if (notBefore <= now) {
        dial.push(member);
        had += 1;
      } else {
        nextPlanAt = Math.min(nextPlanAt ?? notBefore, notBefore);
      }
    }
  }
  return { dial, nextPlanAt };
}

/** 64 hex digits, the same from both sides. */
export function pairHash(a: string, b: string): string {
  return createHash('sha256')
    .update(a < b ? `${a} ${b}` : `${b} ${a}`)
    .digest('hex');
}
