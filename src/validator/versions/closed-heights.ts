import type { Charter } from '../../network/membership/index.ts';
import type { ClosedReport, Overlay } from '../../network/overlay/index.ts';

/** Heights on which this validator has stopped voting until the charter names their voting set. */
export interface ClosedHeights {
  /** Number of the charter that closes them. */
  readonly charterSeq: number;
  readonly heights: readonly ClosedReport[];
}

/**
 * Finds the heights that the charter closes. To report them is a promise, because the operator then lets another set vote on them. So it is made
 * only when the charter is on the volume, where it survives a restart.
 * @param votedUpTo the highest age that this validator may have voted for; undefined while that is not known
 */
export async function closedHeights(
  source: { readonly overlay: Pick<Overlay, 'isCharterSaved'>; readonly charter: () => Charter | undefined },
  votedUpTo: (uid: string) => Promise<number | undefined>,
): Promise<ClosedHeights | undefined> {
  const charter = source.charter();
  if (charter === undefined) return undefined;
  const heights: ClosedReport[] = [];
  for (const { uid, voting } of charter.models) {
    const last = voting?.at(-1);
    if (last?.set !== '') continue;
    const voted = await votedUpTo(uid);
    if (voted !== undefined) heights.push({ uid, from: Math.max(last.from, voted + 1) });
  }
  return source.charter() === charter && source.overlay.isCharterSaved
    ? { charterSeq: charter.seq, heights }
    : undefined;
}
