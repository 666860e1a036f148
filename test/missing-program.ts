/** A test is skipped if a program that it needs is missing. Under CI it fails, since nobody reads the skipped tests of a green run. */

export const isCi = (): boolean => process.env.CI === 'true';

/** Returns the reason for which tests are skipped. @throws under CI */
export function missing(why: string): string {
  if (isCi()) throw new Error(`Under CI, no test is skipped for a missing program: ${why}`);
  return why;
}
