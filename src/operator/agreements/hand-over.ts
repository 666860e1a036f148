import { type Agreement, agreementDigest, type ResolvedAgreements } from '../../network/joint/index.ts';

/** Time for a complete agreement to reach all operators. */
export const HAND_OVER_MS = 30_000;

/**
 * An agreement that stays in force for a short time after its successor is complete. A successor that leaves an owner none of its seats
 * ends all connections to that owner, over which the last signature still has to travel.
 */
export interface HandOver {
  readonly digest: string;
  /** Unix ms. */
  readonly until: number;
}

/** The part of a record that says which agreement is in force. */
export interface Succession {
  readonly resolved: ResolvedAgreements;
  readonly handOver?: HandOver | undefined;
}

/** The newest complete agreement, or the one that is still being handed over. */
export const inForce = ({ resolved, handOver }: Succession): Agreement | undefined =>
  resolved.chain.find(({ agreement }) => agreementDigest(agreement) === handOver?.digest)?.agreement ??
  resolved.current;

/** @param ours the agreement that was in force for us before the record changed */
export function nextHandOver(
  before: Succession,
  ours: Agreement | undefined,
  { current }: ResolvedAgreements,
  now: number,
): HandOver | undefined {
  const { handOver } = before;
  // A time that is too far ahead was edited, or the clock was set back.
  if (handOver !== undefined)
    return now < handOver.until && handOver.until <= now + HAND_OVER_MS ? handOver : undefined;
  const staying = new Set(
    current?.owners.flatMap(({ seats }) => seats.map(({ peerId, stakeKey }) => peerId + stakeKey)),
  );
  const isCutOff = ours?.owners.some(
    ({ seats }) => !seats.some(({ peerId, stakeKey }) => staying.has(peerId + stakeKey)),
  );
  return ours !== undefined && isCutOff ? { digest: agreementDigest(ours), until: now + HAND_OVER_MS } : undefined;
}
