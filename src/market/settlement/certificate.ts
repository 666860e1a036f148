import { versionOfDigest } from '../../network/chunks/index.ts';
import { type ChainCharter, SETTLEMENT_MODEL } from '../../network/membership/index.ts';
import { type SetVote, verifyVote } from '../../network/trust/index.ts';
import {
  type Accounts,
  addressOfKey,
  type CertifiedStatement,
  type Encodings,
  type Hex,
  type Statement,
} from '../chain/index.ts';
import type { Electorate } from './electorate.ts';
import type { Draft } from './facts.ts';

/** A statement, and the accounts that it names. */
export interface Proposed {
  readonly statement: Statement;
  readonly accounts: Accounts;
}

/** The digests and votes of one period's statements in one deployment. */
export class StatementVotes {
  readonly electorate: Electorate;
  readonly network: string;
  readonly #deployment: { readonly chainId: number; readonly contracts: Pick<ChainCharter, 'stakes' | 'jobs'> };
  readonly #encodings: Encodings;

  constructor(
    { chainId, stakes, jobs, network }: Pick<ChainCharter, 'chainId' | 'stakes' | 'jobs' | 'network'>,
    electorate: Electorate,
    encodings: Encodings,
  ) {
    this.electorate = electorate;
    this.network = network;
    this.#deployment = { chainId, contracts: { stakes, jobs } };
    this.#encodings = encodings;
  }

  proposalOf({ members, verdicts, reports, versions }: Draft): Proposed {
    const accounts = { reports, versions };
    const digest = this.#encodings.accountsDigest(this.#deployment, accounts);
    return { statement: { period: this.electorate.period, members, verdicts, accounts: digest }, accounts };
  }

  /** Undefined if the statement is for another period or other accounts. */
  versionOf({ statement, accounts }: Proposed): Hex | undefined {
    if (statement.period !== this.electorate.period) return undefined;
    if (statement.accounts !== this.#encodings.accountsDigest(this.#deployment, accounts)) return undefined;
    return this.#encodings.statementVersion(this.#deployment, statement);
  }

  voteFor(version: Hex, voter: string): SetVote {
    const { period: age, digest } = this.electorate;
    const cid = versionOfDigest(version).toString();
    return { v: 2, network: this.network, model: SETTLEMENT_MODEL, age, version: cid, voter, set: digest.slice(2) };
  }

  /** Whether the contract would accept the signatures. */
  isCertified(certified: CertifiedStatement): boolean {
    const { signatures, votingSet } = certified;
    const { keys, digest } = this.electorate;
    const version = this.versionOf(certified);
    if (version === undefined || votingSet !== digest || signatures.length > keys.length) return false;
    // The signatures come first: a key that is no point of the curve has no address.
    if (
      !signatures.every(({ stakeKey, signature }) => verifyVote({ vote: this.voteFor(version, stakeKey), signature }))
    )
      return false;
    const signers = signatures.map(({ stakeKey }) => addressOfKey(stakeKey));
    return new Set(signers).size === signers.length && this.electorate.isQuorum(signers);
  }
}
