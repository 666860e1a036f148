import type { Factors } from '../../../lib/base/index.ts';
import type { Evidence } from '../reputation/evidence.ts';
import type { Certificate } from './certificate.ts';
import type { Proposal } from './messages.ts';
import type { QuorumRules, VotingMember } from './quorum.ts';
import type { SignedVote, Vote } from './vote.ts';
import type { VotingSet } from './voting-set.ts';

/** A validator whose vote counts. */
export interface CertifyingMember extends VotingMember {
  readonly peerId: string;
}

/** How one model is certified. */
export interface ModelRules extends QuorumRules {
  /** Heights are the multiples of this age. */
  readonly everyAge: number;
  /** Building or scoring a version may take longer than all turns of a height. */
  readonly isSlow?: boolean;
  /** Only some voters evaluate a proposal, and the others rely on their votes. See shared-checks.ts. */
  readonly sharesChecks?: boolean;
}

/**
 * Whose votes count for a height:
 * - `members`: those of the charter, with votes of version 1
 * - `closed`: nobody's, until the operator names the voting set. Validators do not vote
 * - `set`: those of a voting set, with votes of version 2. `set` is undefined while it is being fetched
 */
export type VotingRule =
  | { readonly kind: 'members' | 'closed' }
  | { readonly kind: 'set'; readonly digest: string; readonly set: VotingSet | undefined };

/** Result of scoring a proposal. `later`: its chunks could not be fetched yet, retry. */
export type Verdict = 'accept' | 'reject' | 'later';

export interface CertifierOptions {
  /** Read each time, since it changes when the network becomes joint, or names a chain. */
  readonly network: string;
  /** Whether a certificate counts although it carries an earlier name of the network. */
  readonly isFromBefore?: (certificate: Certificate) => boolean;
  /** This peer. */
  readonly self: { readonly peerId: string; readonly stakeKey: string };
  /** The validators that vote on a model. If `self` is not among them, or its stake key is empty, this peer only accepts certificates. */
  readonly members: (model: string) => readonly CertifyingMember[];
  readonly charterSeq: () => number;
  /** `undefined` for an unknown model, whose messages are ignored. */
  readonly rules: (model: string) => ModelRules | undefined;
  /** Whose votes count for a height. Default: always those of the members. */
  readonly votingSet?: (model: string, height: number) => VotingRule;
  /** Verifies a certificate whose set no longer votes, and says whether it follows the newest one. Default: none does. */
  readonly isOfEarlierSet?: (certificate: Certificate, latest: Certificate | undefined) => boolean;
  /** The factors that count for a height. A certificate needs the majority by one table, and the first decides the turns. Default: none. */
  readonly factors?: (model: string, height: number) => readonly Factors[];
  /** The peers that seem to have nothing to propose for a model. Their turns are short. Default: none. */
  readonly absent?: (model: string) => ReadonlySet<string>;
  /** Whether some peers hear of certificates only from this one. It then sends each certificate, whoever has sent it before. */
  readonly isRelay?: () => boolean;
  /** Signs a vote. Rejects with an error whose `code` is `DoubleVote` when the key has voted differently for this height. */
  readonly sign: (vote: Vote) => Promise<Uint8Array>;
  /** Publishes a message on the gossip topic `votes`. */
  readonly publish: (bytes: Uint8Array) => Promise<void>;
  /** Builds a version from the current weights and stores its blocks. Returns its CID, or `undefined` when there is nothing to propose. */
  readonly propose: (model: string, height: number) => Promise<string | undefined>;
  /**
   * Fetches the proposed version and scores it on the reference set.
   * @param isVouchedFor an honest voter has evaluated its weights. What gives all the same result need not be repeated
   */
  readonly score: (proposal: Proposal, isVouchedFor: boolean) => Promise<Verdict>;
  /** Monotonic clock, in milliseconds. */
  readonly clock: { now(): number };
  /** Called once for each certified height of a model, in ascending order. */
  readonly onCertified: (certificate: Certificate) => void;
  /** Fetches the newest certificate of a model from a peer. Used for those that are too large for gossip. */
  readonly fetch?: (peer: string, model: string) => Promise<Certificate | undefined>;
  readonly onEvidence?: (evidence: Evidence) => void;
  /** A valid vote of our stake key came from others, alone or in a certificate, and this certifier did not request it. */
  readonly onOwnVote?: (vote: Pick<Vote, 'network' | 'model' | 'age' | 'version'>) => void;
  /** A peer answered a request with a certificate that has wrong signatures. */
  readonly onForged?: (peer: string) => void;
  /** A task failed. It is retried at the next tick. */
  readonly onFailure?: (what: string, error: unknown) => void;
  /** How long a proposer's turn lasts before the next in order may propose. Default 10 s. */
  readonly slotMs?: number;
  /** How often proposals and votes of an uncertified height are sent again. Default 2 s. */
  readonly resendMs?: number;
  /** How often, in the whole network, the newest certificate is sent again. Default 30 s. */
  readonly announceMs?: number;
  /** Checks the signature of a vote. Simulations replace it. */
  readonly verify?: (signed: SignedVote) => boolean;
  /** Certificates from before a restart. */
  readonly known?: readonly Certificate[];
}

/** What happened to a message. `malformed` and `forged` lower the reputation of its author. */
export type MessageOutcome = 'taken' | 'ignored' | 'malformed' | 'forged';
