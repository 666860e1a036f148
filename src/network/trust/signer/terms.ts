import type { Consent } from '../votes/consent.ts';
import { addressOf } from '../votes/typed-data.ts';
import type { Intent } from './protection-errors.ts';

/** The model in votes for statements. Its heights are periods, from 0. */
export const STATEMENTS = 'settlement';

/** What a signer knows of its network's chain. */
export interface ChainTerms {
  readonly chainId: number;
  readonly stakes: `0x${string}`;
  /** Unix seconds at which period 0 began. */
  readonly genesis: number;
  readonly periodSeconds: number;
  readonly withdrawal?: `0x${string}`;
  readonly keys: readonly { readonly key: string; readonly state?: string }[];
}

/** What a signer knows of its network. It comes from the charter that is mounted for it, never from its validator. */
export interface SignerTerms {
  /** The only name that votes may carry. */
  readonly network: string;
  readonly chain?: ChainTerms;
  /** The `identity` for the deposit of a stake key; undefined if no member has the key. */
  readonly identityOf: (stakeKey: string) => `0x${string}` | undefined;
}

/** Whether a double vote of the key would cost a deposit. A key is slashed only once. */
export function hasDeposit({ keys }: ChainTerms, publicKey: string): boolean {
  const address = `0x${Buffer.from(addressOf(publicKey)).toString('hex')}`;
  return keys.some(({ key, state }) => key === address && (state === 'Active' || state === 'Leaving'));
}

/** Tolerated difference between the clocks of two validators, at most. */
const MAX_SKEW_SECONDS = 60;

/** The last period whose statement may be signed at a time in unix milliseconds; -1 if none has ended. */
export function lastEndedPeriod({ genesis, periodSeconds }: ChainTerms, at: number): number {
  const skew = Math.min(MAX_SKEW_SECONDS, periodSeconds / 4);
  return Math.max(0, Math.floor((at / 1000 + skew - genesis) / periodSeconds)) - 1;
}

/**
 * Whether a key has signed under this name for a period that has not ended. That statement was for another deployment, and a second one for
 * its period would be a double vote.
 * @param now unix milliseconds
 */
export function hasServedAnother({ network, chain }: SignerTerms, history: readonly Intent[], now: number): boolean {
  if (chain === undefined) return false;
  const last = lastEndedPeriod(chain, now);
  return history.some((vote) => vote.network === network && vote.model === STATEMENTS && vote.age > last);
}

/** What a key consents to, or why there is nothing. */
export function consentOf(terms: SignerTerms | undefined, publicKey: string): Consent | string {
  if (terms === undefined)
    return 'this signer has no charter; delete its pod, so that the operator creates one that has it';
  if (terms.chain?.withdrawal === undefined)
    return "the signer's charter names no withdrawal address; a change of spec.chain takes a minute to reach it";
  const identity = terms.identityOf(publicKey);
  if (identity === undefined) return `no member of the signer's charter has the key ${publicKey} yet`;
  const { chainId, stakes, withdrawal: owner } = terms.chain;
  return { chainId, stakes, identity, owner };
}
