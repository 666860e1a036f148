import type { Random } from '../../lib/base/index.ts';
import { SUSPECT_FACTOR } from './suspicion.ts';

/** The share of a validator's updates that all its auditors together repeat, once it is known. */
export const AUDITED_SHARE = 0.01;
/**
 * Of a validator with n updates in the last day, about this many in n are repeated, if that is more. So claims that double its work meet
 * several draws, and a gamble on being overlooked does not pay.
 */
const EARLY_DRAWS = 4;
/** From one commitment. A validator refuses an auditor that asks for many claims at once. */
const MAX_SUSPECT_DRAWS = 8;

export interface DrawOptions {
  /** Number of new claims. */
  readonly count: number;
  /** Number of claims that this auditor has accepted from the validator in the last day. */
  readonly seen: number;
  /** Number of the validator's auditors. */
  readonly auditors: number;
  /** Whether this auditor has no sample yet. It then draws at least one claim, since it credits nothing without. */
  readonly isFirst: boolean;
  /** See Suspicion. */
  readonly isSuspect?: boolean;
  /** Must be unpredictable for the validator. */
  readonly random: Random;
}

export interface Draw {
  /** Indices among the new claims, ascending. */
  readonly indices: readonly number[];
  /** Number of claims that each of them stands for: one divided by the probability of being drawn. */
  readonly stride: number;
}

/** Draws claims at equal distances from a random start, so that each has the same probability and their number hardly varies. */
export function drawClaims({ count, seen, auditors, isFirst, isSuspect, random }: DrawOptions): Draw {
  const closer = isSuspect ? Math.min(SUSPECT_FACTOR * AUDITED_SHARE, (MAX_SUSPECT_DRAWS * auditors) / count) : 0;
  const share = Math.max(AUDITED_SHARE, closer, EARLY_DRAWS / (EARLY_DRAWS + seen + count));
  const stride = Math.min(auditors / share, isFirst ? count : Number.POSITIVE_INFINITY);
  const indices: number[] = [];
  for (let at = random() * stride; at < count; at += stride) indices.push(Math.floor(at));
  return { indices, stride };
}
