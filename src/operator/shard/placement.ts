import { hash } from 'node:crypto';

/** A validator that can hold a shard. */
export interface Candidate {
  readonly node: string;
  /** Share of the load that it should take, relative to others. More than zero. */
  readonly weight: number;
  /** Node that its pod runs on, if any. */
  readonly machine: string | undefined;
  /** Value of the topology label (placement.spread) on that node, if any. */
  readonly domain: string | undefined;
  /** Zone of that node, if any. */
  readonly zone: string | undefined;
  /** 0 is normal. Validators of a higher grade are chosen only if there are too few of the lower ones. */
  readonly grade: number;
  /** It holds the shard already, or is fetching it. */
  readonly holds: boolean;
}

/**
 * Factor on the score of a validator that holds the shard already. Another one needs a higher score than that to replace it,
 * so that small changes of reputation do not move data.
 */
const STICKINESS = 1.25;

/**
 * The validators that should hold a shard, best first, by weighted rendezvous hashing. Copies are spread over zones, then over
 * topology domains, then over nodes. A score depends only on the shard and the validator, so when a validator is added or
 * removed, only its own share of the shards moves, and at most one holder of each.
 * Sources: Thaler and Ravishankar 1998 (highest random weight); Schindelhauer and Schomaker 2005 for the weights
 * (-weight / ln(hash)).
 * @returns at most `replicas` names; fewer if there are not enough candidates
 */
export function place(shard: string, candidates: readonly Candidate[], replicas: number): readonly string[] {
  const left: Scored[] = [];
  for (const candidate of candidates) {
    if (candidate.weight > 0) left.push({ candidate, score: scoreOf(shard, candidate) });
  }
  const used = {
    zone: new Map<string, number>(),
    domain: new Map<string, number>(),
    machine: new Map<string, number>(),
  };
  const chosen: string[] = [];
  while (chosen.length < replicas && left.length > 0) {
    let best = 0;
    for (let at = 1; at < left.length; at++) if (isBefore(left[at] as Scored, left[best] as Scored, used)) best = at;
    const [{ candidate } = left[0] as Scored] = left.splice(best, 1);
    chosen.push(candidate.node);
    for (const level of LEVELS) {
      const where = placeOn[level](candidate);
      used[level].set(where, (used[level].get(where) ?? 0) + 1);
    }
  }
  return chosen;
}

interface Scored {
  readonly candidate: Candidate;
  readonly score: number;
}

type Level = 'zone' | 'domain' | 'machine';
const LEVELS: readonly Level[] = ['zone', 'domain', 'machine'];

/** Validators without a zone count as being in the same zone. A validator without a node is not grouped with any other. */
const placeOn: Readonly<Record<Level, (candidate: Candidate) => string>> = {
  zone: ({ zone }) => zone ?? '',
  domain: ({ domain, machine, node }) => domain ?? machine ?? node,
  machine: ({ machine, node }) => machine ?? node,
};

/** Whether `a` is a better holder than `b`, given those that were already chosen. */
function isBefore(a: Scored, b: Scored, used: Readonly<Record<Level, ReadonlyMap<string, number>>>): boolean {
  if (a.candidate.grade !== b.candidate.grade) return a.candidate.grade < b.candidate.grade;
  for (const level of LEVELS) {
    const counts = used[level];
    if (counts.size === 0) break;
    const [left, right] = [counts.get(placeOn[level](a.candidate)) ?? 0, counts.get(placeOn[level](b.candidate)) ?? 0];
    if (left !== right) return left < right;
  }
  if (a.score !== b.score) return a.score > b.score;
  return a.candidate.node < b.candidate.node;
}

const scoreOf = (shard: string, { node, weight, holds }: Candidate): number =>
  (-weight * (holds ? STICKINESS : 1)) / Math.log(unit(shard, node));

/** Size of the cache: enough for a thousand validators and some hundred shards. When it is full, it is cleared. */
const MAX_ENTRIES = 400_000;
const known = new Map<string, Map<string, number>>();
let count = 0;

/** A number in (0, 1) from 48 bits of SHA-256. Cached for each pair. */
function unit(shard: string, node: string): number {
  let ofShard = known.get(shard);
  const present = ofShard?.get(node);
  if (present !== undefined) return present;
  const number = (hash('sha256', `${shard}\n${node}`, 'buffer').readUIntBE(0, 6) + 0.5) / 2 ** 48;
  if (count >= MAX_ENTRIES) {
    known.clear();
    count = 0;
    ofShard = undefined;
  }
  count += 1;
  known.set(shard, (ofShard ?? new Map<string, number>()).set(node, number));
  return number;
}
