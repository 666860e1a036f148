/** A vote that a key has signed for a model. */
export interface SignedAge {
  readonly age: number;
  /** CID of the manifest. */
  readonly version: string;
}

/**
 * What a key has signed for one model, in ascending order. The first entry is the low watermark: all ages up to it are closed to other
 * votes. Above it, only the listed ages are closed. Usually there is one entry, the last vote.
 */
export type SignedAges = readonly SignedAge[];

/** Stands for a vote where only its age is known, or 0 for none. It is the CID of the DAG-CBOR value null, which is never a manifest. */
export const UNKNOWN_VERSION = 'bafyreifqwkmiw256ojf2zws6tzjeonw6bpd5vza4i22ccpcq4hjv2ts7cm';

/** Maximum number of entries per model. */
const MAX_SIGNED_AGES = 8;
/** Upper bound of the usual update rate. A vote that a fleet at this rate could have reached closes all ages below it. */
const USUAL_UPDATES_PER_SECOND = 100;
/** An update rate that no fleet exceeds. */
const MAX_UPDATES_PER_SECOND = 10_000;
/** The first vote for a model closes the ages below it only if its age is at most this. */
const FIRST_AGE = 10_000;

/** The entry that contradicts a vote: one for the same age and another version, or a later one that has closed the age. */
export function contradicting(signed: SignedAges, { age, version }: SignedAge): SignedAge | undefined {
  const same = signed.find((one) => one.age === age);
  if (same !== undefined) return same.version === version ? undefined : same;
  const [lowest] = signed;
  return lowest !== undefined && age < lowest.age ? lowest : undefined;
}

/**
 * Adds a vote that contradicts none. A vote far ahead does not close the ages below it, because a compromised validator could request it to make
 * the key useless. They are closed when enough time has passed for a fleet to train that far.
 * @param seconds since the lowest entry last changed
 * @returns undefined if there are too many votes far ahead
 */
export function withVote(signed: SignedAges, vote: SignedAge, seconds: number): SignedAges | undefined {
  const start: SignedAges = signed.length === 0 ? [{ age: 0, version: UNKNOWN_VERSION }] : signed;
  const all = [...start.filter(({ age }) => age !== vote.age), vote].sort(byAge);
  const from = all[0]?.age ?? 0;
  const usual = closedUpTo(all, from === 0 ? FIRST_AGE : from + seconds * USUAL_UPDATES_PER_SECOND);
  if (usual.length <= MAX_SIGNED_AGES) return usual;
  const fastest = closedUpTo(all, from === 0 ? (all[1]?.age ?? 0) : from + seconds * MAX_UPDATES_PER_SECOND);
  return fastest.length <= MAX_SIGNED_AGES ? fastest : undefined;
}

/** Everything that is closed or signed in one of the two. */
export function union(one: SignedAges, other: SignedAges): SignedAges {
  const closed = Math.max(one[0]?.age ?? 0, other[0]?.age ?? 0);
  const byAges = new Map([...other, ...one].filter(({ age }) => age >= closed).map((entry) => [entry.age, entry]));
  return [...byAges.values()].sort(byAge).slice(-MAX_SIGNED_AGES);
}

export const sameAges = (one: SignedAges, other: SignedAges): boolean =>
  one.length === other.length && one.every(({ age }, at) => age === other[at]?.age);

const byAge = (a: SignedAge, b: SignedAge): number => a.age - b.age;

/** Raises the low watermark to the last entry at or below `age`. */
function closedUpTo(all: SignedAges, age: number): SignedAges {
  return all.slice(
    Math.max(
      0,
      all.findLastIndex((one) => one.age <= age),
    ),
  );
}
