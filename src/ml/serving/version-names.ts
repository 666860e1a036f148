/** How requests name a version: by its number, by its CID, or as `base`. Pure. */

/** An error lists the numbers of at most this many stored versions. */
const MAX_LISTED = 32;

interface Version {
  readonly cid: { toString(): string };
  readonly age: number;
}

/** The number that a text names; undefined if it is none. */
export const numberIn = (text: string): number | undefined => (/^\d{1,15}$/.test(text) ? Number(text) : undefined);

/** The version with this number or CID. */
export function versionNamed<T extends Version>(versions: readonly T[], wanted: string): T | undefined {
  const number = numberIn(wanted);
  return versions.find(({ cid, age }) => (number === undefined ? cid.toString() === wanted : age === number));
}

/** The error for a version that is not stored. @param stored newest first */
export function noSuchVersion(name: string, wanted: string, stored: readonly Pick<Version, 'age'>[]): string {
  const numbers = stored.slice(0, MAX_LISTED).map(({ age }) => age);
  const list = numbers.length === 0 ? 'It has no stored versions.' : `Its stored versions are ${numbers.join(', ')}.`;
  return `Model "${name}" has no version "${wanted.slice(0, 64)}". ${list}`;
}
