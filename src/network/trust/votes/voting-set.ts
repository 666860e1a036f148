import { z } from 'zod';
import { dropOldest } from '../../../lib/base/index.ts';
import { decodeChecked, encode, MalformedError } from '../../../lib/codec/index.ts';
import { publicKeySchema } from '../schemas.ts';
import { cappedWeights } from './fault-tolerance.ts';
import { type VotingMember, weightOf } from './quorum.ts';
import { addressOf, keccak, stringWord, uintWord } from './typed-data.ts';

/** Maximum number of voters in a set: the member limit of a charter. */
export const MAX_VOTERS = 2_000;
/** An encoded voter has up to 45 bytes. */
export const MAX_VOTING_SET_BYTES = 128 * 1024;

/** The stake keys that vote on some heights, with their weights. It never changes: different voters make a different set. */
export interface VotingSet {
  /** EIP-712 hash of the struct `VotingSet`, 64 hex digits. Votes name it. */
  readonly digest: string;
  /** Sorted by stake key. Weights are integers above 0. */
  readonly voters: readonly VotingMember[];
  /** The index of each stake key in `voters`. */
  readonly indexes: ReadonlyMap<string, number>;
  /** Sum of the weights. */
  readonly total: bigint;
}

/** The voting set of these members, with {@link cappedWeights}; undefined when nobody has weight. */
export const votingSetOf = (members: readonly VotingMember[]): VotingSet | undefined =>
  exactVotingSet(cappedWeights(votersOf(members)));

/**
 * The voting set with exactly these weights; undefined when nobody has weight. Sets that exist are read with it, since an earlier
 * release may have capped their weights differently.
 */
export function exactVotingSet(members: readonly VotingMember[]): VotingSet | undefined {
  const voters = votersOf(members);
  return voters.length === 0 ? undefined : withDigest(voters);
}

/** The members that have a stake key and weight, each once, sorted by stake key. */
function votersOf(members: readonly VotingMember[]): readonly VotingMember[] {
  const weights = new Map(members.map(({ stakeKey, weight }) => [stakeKey, Math.floor(weight)]));
  return [...weights]
    .filter(([stakeKey, weight]) => stakeKey !== '' && weight > 0)
    .map(([stakeKey, weight]) => ({ stakeKey, weight }))
    .sort((a, b) => (a.stakeKey < b.stakeKey ? -1 : 1));
}

/** DAG-CBOR `{v: 1, voters: [[stake key (33 bytes), weight]]}`. */
export function encodeVotingSet({ voters }: VotingSet): Uint8Array {
  return encode({ v: 1, voters: voters.map(({ stakeKey, weight }) => [Buffer.from(stakeKey, 'hex'), weight]) });
}

const blockSchema = z.strictObject({
  v: z.literal(1),
  voters: z
    .array(
      z.tuple([
        z
          .instanceof(Uint8Array)
          .transform((key) => Buffer.from(key).toString('hex'))
          .pipe(publicKeySchema),
        z.int().min(1),
      ]),
    )
    .min(1)
    .max(MAX_VOTERS)
    .refine((voters) => voters.every(([key], at) => at === 0 || (voters[at - 1]?.[0] ?? '') < key), 'is not sorted'),
});

/** Throws MalformedError. The caller must compare the digest with the requested one. */
export function decodeVotingSet(bytes: Uint8Array): VotingSet {
  const what = 'a voting set';
  const { voters } = decodeChecked(bytes, blockSchema, { what, maxBytes: MAX_VOTING_SET_BYTES });
  try {
    return withDigest(voters.map(([stakeKey, weight]) => ({ stakeKey, weight })));
  } catch {
    throw new MalformedError(what, 'a stake key is not a point of the curve');
  }
}

const VOTER = 'Voter(address account,uint64 weight)';
const VOTER_TYPE = stringWord(VOTER);
const VOTING_SET_TYPE = stringWord(`VotingSet(Voter[] voters)${VOTER}`);

/** Addresses by stake key. They take most of the time of a digest, and successive sets have almost the same keys. */
const addresses = new Map<string, Uint8Array>();

function cachedAddress(stakeKey: string): Uint8Array {
  const address = addresses.get(stakeKey) ?? addressOf(stakeKey);
  addresses.set(stakeKey, address);
  dropOldest(addresses, 2 * MAX_VOTERS);
  return address;
}

function withDigest(voters: readonly VotingMember[]): VotingSet {
  const hashes = voters.map(({ stakeKey, weight }) =>
    keccak(VOTER_TYPE, new Uint8Array(12), cachedAddress(stakeKey), uintWord(weight)),
  );
  return {
    digest: Buffer.from(keccak(VOTING_SET_TYPE, keccak(...hashes))).toString('hex'),
    voters,
    indexes: new Map(voters.map(({ stakeKey }, index) => [stakeKey, index])),
    total: weightOf(voters),
  };
}

/** Whether two thirds of a set's weight belong to these validators. If not, they can certify nothing with it. */
export function keepsTwoThirds({ voters }: VotingSet, validators: readonly VotingMember[]): boolean {
  const keys = new Set(validators.map(({ stakeKey }) => stakeKey));
  return weightOf(voters.filter(({ stakeKey }) => keys.has(stakeKey))) * 3n >= weightOf(voters) * 2n;
}
