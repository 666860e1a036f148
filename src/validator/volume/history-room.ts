/** Decides which earlier versions have room on a volume. Pure. All numbers are bytes. */

/** The voters of a height can each hold their own proposal and the one that they judge. */
const PROPOSALS = 2;
/** A checkpoint has the weights, the best weights, and two moments of the optimizer. */
const COPIES_IN_CHECKPOINT = 4;

/** What one earlier version takes on this volume, or would take. */
export interface HistoryShare {
  readonly cid: string;
  /** uid of the model. */
  readonly model: string;
  readonly bytes: number;
  readonly isGivenUp: boolean;
}

/**
 * What the history leaves free: room for the next proposals of all models, and for the checkpoint that is written beside the earlier ones.
 * @param versionBytes the size of the newest version of each model
 */
export function headroomOf(versionBytes: readonly number[], writesCheckpoints: boolean): number {
  const checkpoint = writesCheckpoints ? COPIES_IN_CHECKPOINT * Math.max(0, ...versionBytes) : 0;
  return versionBytes.reduce((sum, bytes) => sum + PROPOSALS * bytes, checkpoint);
}

/**
 * The CIDs of the versions to give up. A model never keeps a version that is older than one that it gives up.
 *
 * A version that was given up comes back only if twice the headroom stays free. Otherwise each proposal and each checkpoint would push it out
 * again. With a room of 100 and a headroom of 20, a version of 70 stays, but is not fetched again.
 * @param shares those first that have answered last
 * @param room for all of them together
 */
export function versionsToGiveUp(shares: readonly HistoryShare[], room: number, headroom: number): ReadonlySet<string> {
  const givenUp = new Set<string>();
  const shortened = new Set<string>();
  let left = room;
  for (const { cid, model, bytes, isGivenUp } of shares) {
    if (bytes === 0) continue;
    if (!shortened.has(model) && left - bytes >= (isGivenUp ? 2 : 1) * headroom) {
      left -= bytes;
      continue;
    }
    givenUp.add(cid);
    shortened.add(model);
  }
  return givenUp;
}
