import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CID } from 'multiformats/cid';
import * as digest from 'multiformats/hashes/digest';
import { onTestFinished } from 'vitest';
import {
  type MemberVote,
  type SetVote,
  type SignedVote,
  StakeKey,
  type VotingSet,
  voteDigest,
} from '../../../../src/network/trust/index.ts';

/** A folder that is removed when the test ends. */
export async function folder(): Promise<string> {
  const dir = await mkdtemp(join(tmpdir(), 'murmuration-trust-'));
  onTestFinished(() => rm(dir, { recursive: true, force: true }));
  return dir;
}

/** The name of a version that nobody built. */
export function versionCid(seed: number): string {
  const hash = new Uint8Array(32);
  new DataView(hash.buffer).setUint32(0, seed);
  return CID.createV1(0x71, digest.create(0x12, hash)).toString();
}

/** Repeatable keys: the same index, the same key. */
export function key(index: number): StakeKey {
  const secret = new Uint8Array(32).fill(1);
  secret[31] = index + 1;
  return new StakeKey(secret);
}

const fieldsOf = ({ publicKey: voter }: StakeKey) =>
  ({ network: 'testnet', model: 'm', age: 100, version: versionCid(1), voter }) as const;

/** A vote of version 1. */
export function vote(voter: StakeKey, change: Partial<Omit<MemberVote, 'v'>> = {}): SignedVote<MemberVote> {
  const vote: MemberVote = { ...fieldsOf(voter), v: 1, ...change };
  return { vote, signature: voter.sign(voteDigest(vote)) };
}

/** A vote of version 2. */
export function setVote(
  voter: StakeKey,
  { digest }: VotingSet,
  change: Partial<Omit<SetVote, 'v'>> = {},
): SignedVote<SetVote> {
  const vote: SetVote = { ...fieldsOf(voter), v: 2, set: digest, ...change };
  return { vote, signature: voter.sign(voteDigest(vote)) };
}

export const CONSENT = {
  chainId: 31337,
  stakes: `0x${'5a'.repeat(20)}`,
  identity: `0x${'1d'.repeat(32)}`,
  owner: `0x${'0a'.repeat(20)}`,
} as const;
