/** Orders validators by what a request would cost there. Pure. See docs/adr/0074-routing.md. */

import { createHash } from 'node:crypto';
import type { Random } from '../../../lib/base/index.ts';
import type { ModelReport } from '../../../network/overlay/index.ts';

/** A validator is overloaded from this factor of the least load on, */
const LOAD_FACTOR = 1.25;
/** plus this many completions: a small batch costs less than computing a conversation again, or loading a model. */
const LOAD_SLACK = 4;

/** What is known of a validator for one model. */
export interface Offer {
  /** The generation of the spec that it follows. */
  readonly generation?: number | undefined;
  readonly serves?: string | undefined;
  readonly load?: ModelReport['load'] | undefined;
}

export interface Candidate extends Offer {
  readonly peer: string;
}

export interface RankOptions {
  /** This validator wins a tie, which saves a hop. */
  readonly self: string;
  /** The version that has to answer. */
  readonly cid?: string | undefined;
  /** See `conversationOf`. */
  readonly conversation?: string | undefined;
  readonly random: Random;
}

/** The cheapest first. Validators that know the same loads agree on the order for a conversation. */
export function rank(
  candidates: readonly Candidate[],
  { self, cid, conversation, random }: RankOptions,
): readonly Candidate[] {
  const least = Math.min(...candidates.flatMap(({ load }) => load?.open ?? []));
  // Each counts only if those before it are equal.
  const costsOf = ({ peer, serves, load }: Candidate): readonly number[] =>
    [
      serves === undefined,
      cid !== undefined && serves !== cid,
      // An earlier release does not stream, and refuses newer fields.
      load === undefined,
      load?.isFull === true,
      load !== undefined && load.open >= LOAD_FACTOR * least + LOAD_SLACK,
      load?.isLoaded !== true,
      conversation === undefined ? peer !== self : rendezvous(conversation, peer),
      random(),
    ].map(Number);
  return candidates
    .map((candidate) => ({ candidate, costs: costsOf(candidate) }))
    .sort((a, b) => a.costs.map((cost, at) => cost - (b.costs[at] ?? 0)).find((gap) => gap !== 0) ?? 0)
    .map(({ candidate }) => candidate);
}

const rendezvous = (conversation: string, peer: string): number =>
  createHash('sha256').update(`${peer} ${conversation}`).digest().readUIntBE(0, 6);
