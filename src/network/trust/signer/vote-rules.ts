import type { GapGuard } from './gap-guard.ts';
import type { Intent } from './protection-errors.ts';
import type { SignerRefusal } from './signer-api.ts';
import { lastEndedPeriod, type SignerTerms, STATEMENTS } from './terms.ts';

/** Why a vote is refused, or the height up to which the key may have voted without its history showing it. */
export type Ruling = { readonly reason: SignerRefusal; readonly message: string } | { readonly unsureUpTo: number };

export interface RulingOptions {
  /** undefined for a signer without a charter, which checks only its history. */
  readonly terms: SignerTerms | undefined;
  readonly gaps: Pick<GapGuard, 'check' | 'since'> | undefined;
  /** What the validator says. */
  readonly unsureUpTo: number;
  /** Unix milliseconds. */
  readonly now: number;
}

/** Checks a vote against the charter, before slashing protection checks it against the history. @throws the disk's error */
export async function ruleOn(vote: Intent, { terms, gaps, unsureUpTo, now }: RulingOptions): Promise<Ruling> {
  const isStatement = vote.model === STATEMENTS;
  // For a validator 0 means that no vote is missing, but there is a period 0.
  if (terms === undefined || gaps === undefined) return { unsureUpTo: isStatement ? -1 : unsureUpTo };
  if (vote.network !== terms.network)
    return {
      reason: 'OtherNetwork',
      message: `refused to sign a vote in ${vote.network}: the signer's charter names ${terms.network}; a new charter takes a minute to reach it`,
    };
  const gap = await gaps.check(terms);
  if (gap !== undefined)
    return {
      reason: 'HistoryGap',
      message: `refused to sign: the key has a deposit, and its history may lack votes (${gap.cause}); see murmur key confirm --help`,
    };
  if (!isStatement) return { unsureUpTo };
  if (terms.chain === undefined)
    return { reason: 'OtherNetwork', message: "refused to sign a statement: the signer's charter names no chain" };
  // A vote for a later period would close those before it, and one that is lost in a gap could not be bounded.
  if (vote.age > lastEndedPeriod(terms.chain, now))
    return {
      reason: 'TooFar',
      message: `refused to sign a statement for period ${vote.age}, which has not ended; check the clock of the node`,
    };
  return { unsureUpTo: lastEndedPeriod(terms.chain, gaps.since) };
}
