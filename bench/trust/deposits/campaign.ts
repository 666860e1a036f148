import { askAgain, confirm, copyKey, type Fault, votes } from './faults.ts';
import type { StakedFlock, Staker } from './staked-flock.ts';

/** What a signer did after a fault. */
export interface Seen {
  /** Why it stopped; undefined if it went on. */
  readonly gap: string | undefined;
  /** Number of heights at which it was asked for a second version. */
  readonly asked: number;
}

/**
 * Causes a fault, asks the signer for a second version at each height that it has voted on meanwhile, confirms the gap if there is one,
 * and waits until the validator votes again. Heights from before an earlier confirmation are left out: who confirms vouches for those.
 */
export async function survive(staked: StakedFlock, staker: Staker, fault: Fault): Promise<Seen> {
  const signed = () => staked.signatures.of(staker.member.stakeKey).map(({ vote }) => vote);
  const from = signed().length;
  await votes(staked, staker);
  await fault.cause(staked, staker);
  const earlier = signed().slice(from);
  await (await staked.flock.start(staker)).signer.ready;
  await askAgain(staker, earlier);
  const gap = (await staker.signer.describe()).gap?.cause;
  if (gap !== undefined) await confirm(staker);
  await votes(staked, staker);
  return { gap, asked: earlier.length };
}

/** Starts a second signer with a key, and asks it for a second version at all heights of the first. @param isConfirmed by a careless person */
export async function runTwice(staked: StakedFlock, staker: Staker, isConfirmed: boolean): Promise<Seen> {
  await using copy = await copyKey(staked, staker);
  const gap = (await copy.signer.describe()).gap?.cause;
  if (isConfirmed) await confirm(copy);
  const earlier = staked.signatures
    .of(staker.member.stakeKey)
    .map(({ vote }) => vote)
    .slice(-20);
  await askAgain(copy, earlier);
  return { gap, asked: earlier.length };
}
