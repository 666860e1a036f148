/** Which round of the code a version belongs to. Pure. */

/** How many entries `status.code.earlierRuns` has at most. */
export const MAX_EARLIER_RUNS = 16;

interface Run {
  readonly firstAge?: number | undefined;
  readonly round?: number | undefined;
  readonly lastAge?: number;
}

/**
 * The round of its run after which a version was certified; undefined if the status does not tell.
 *
 * The number of a version is not that round. Ages go on when the code changes, and the last number is rounded up to `versions.everyAge`.
 * For example, a run of 6 rounds that begins at the age 25 has the versions 30 (round 5) and 35 (round 6).
 * @param code `status.code` of the Model
 * @param updates the age of its weights. In common rounds, a version can have those of an earlier round
 */
export function roundOfVersion(
  code: (Run & { readonly earlierRuns?: readonly Run[] | undefined }) | undefined,
  age: number,
  updates = age,
): number | undefined {
  const run = code?.earlierRuns?.find(({ lastAge = 0 }) => age <= lastAge) ?? code;
  if (run?.firstAge === undefined || run.round === undefined || age <= run.firstAge) return undefined;
  return Math.min(updates - run.firstAge, run.round);
}
