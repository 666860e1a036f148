import type { Clock } from '../../lib/base/index.ts';
import type { Call } from './calls.ts';
import type { ChainError } from './errors.ts';
import type {
  Accounts,
  Address,
  Attestation,
  Bonds,
  ChainJob,
  ChainView,
  Deployment,
  DeploymentFile,
  Hex,
  Holder,
  KnownOperators,
  Member,
  Proposal,
  Statement,
  TimelockControl,
} from './types.ts';
import type { WorkersView } from './workers.ts';

export interface ReadOptions {
  /** The default is `finalized`. */
  readonly at?: 'finalized' | 'latest' | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface ViewOptions extends ReadOptions {
  /** Keys to show even if they have no deposit. */
  readonly keys?: readonly Address[] | undefined;
  /** Ids of jobs to show in any case, such as those that are being trained. */
  readonly jobs?: readonly number[] | undefined;
  /** Ids of jobs that are left out first if there are too many, whatever their budgets. */
  readonly lastJobs?: readonly number[] | undefined;
  /** Further accounts for `owed`. */
  readonly accounts?: readonly Address[] | undefined;
}

/** Which deposits of workers are read. */
export interface WorkersOptions extends ReadOptions {
  /** The active ones for these `modelDigest`s. */
  readonly models?: readonly Hex[] | undefined;
  /** These, in any state. */
  readonly keys?: readonly Address[] | undefined;
  /** The active and leaving ones of this account. */
  readonly owner?: Address | undefined;
}

export interface JobOptions extends ReadOptions {
  /** Searches until all open challenges are found. Otherwise, contracts of 0.3.0 may need several reads for that. */
  readonly allChallenges?: boolean | undefined;
}

/** The proposals of contracts of 0.3.0 are searched in the logs, with a limited number of requests. */
export interface ProposalOptions extends ReadOptions {
  /** Records how far the search is, so that the next one goes on from there. */
  readonly cursor?: Journal | undefined;
  /** Gets the time until which proposals may be missing. Without it, an unfinished search throws. */
  readonly onGap?: ((time: number) => void) | undefined;
}

/** One deployment behind one RPC endpoint. All methods throw {@link ChainError}. */
export interface Chain {
  readonly deployment: Deployment;
  /** Throws with the reason `Unsupported` if a market cannot work here. Call it before tokens are put in, never before they are taken out. */
  probe(): Promise<void>;
  /** Returns the same object while block and options are the same, unless challenges are still being searched. */
  view(options?: ViewOptions): Promise<ChainView>;
  /** Also finds jobs that a view leaves out. */
  job(id: number, options?: JobOptions): Promise<ChainJob | undefined>;
  /** The id of the job that a buyer has submitted with a salt, at the latest block. */
  jobWithSalt(buyer: Address, salt: Hex): Promise<number | undefined>;
  /** Checks that the transactions of a file created these contracts from our bytecode. @returns the founders */
  verify(file: DeploymentFile): Promise<readonly Member[]>;
  /** Throws with the reason `WrongContracts` if the contract is no Workers of this deployment. */
  workers(contract: Address, options?: WorkersOptions): Promise<WorkersView>;
  /** What governance can spend, at the latest block. */
  fees(): Promise<bigint>;
  /** At the latest block. Only in 0.3.0 can there be anything to find. */
  timelockControl(): Promise<TimelockControl>;
  /** The accounts that have ever been the operator of one of these deposits, at the latest block. */
  operatorsOf(keys: readonly Address[]): Promise<KnownOperators>;
  /** The first attestation of a version, with the period of its statement and its block. */
  attestation(
    version: Hex,
    options?: ReadOptions,
  ): Promise<(Attestation & { readonly period: number; readonly block: number }) | undefined>;
  /** Oldest first. The default block is the latest. */
  proposals(options?: ProposalOptions): Promise<readonly Proposal[]>;
  /** The proposal with an id, or the one that a call would repeat, at the latest block. It needs no search. */
  proposal(which: bigint | Extract<Call, { do: 'propose' }>): Promise<Proposal | undefined>;
  /** At the latest block. `gas` is in wei. */
  balances(account: Address): Promise<{ readonly gas: bigint; readonly token: bigint }>;
  allowance(account: Address, contract: Holder): Promise<bigint>;
  /**
   * The gas of a call at the latest block, and its fee in wei. A call that first needs an approval cannot be tried in full, so its gas is
   * an upper estimate.
   */
  simulate(call: Call, from: Address): Promise<{ readonly gas: bigint; readonly fee: bigint }>;
  sender(options: SenderOptions): Sender;
}

export interface ConnectOptions {
  /** An HTTP or HTTPS address. Errors show only its host. */
  readonly rpc: string;
  readonly deployment: Deployment;
  readonly clock?: Clock | undefined;
  /** Aborts all requests of this connection. */
  readonly signal?: AbortSignal | undefined;
  /** The time limit of one request. The default is 20 s. */
  readonly timeoutMs?: number | undefined;
  /** With it, reads of the latest block go on if the endpoint lacks a log of a job. Its spec or its pay list is then empty. */
  readonly onMissingLog?: ((error: ChainError) => void) | undefined;
}

export interface SenderOptions {
  /** The private key. */
  readonly account: Uint8Array;
  /** Without one, transactions are remembered in memory only. */
  readonly journal?: Journal | undefined;
  readonly clock?: Clock | undefined;
  /** No transaction offers more, in wei per gas. The default is 500 gwei. */
  readonly maxFeePerGas?: bigint | undefined;
}

/** Where a sender records its transactions. The text has no secrets, and stays below 512 KiB. */
export interface Journal {
  load(): Promise<string | undefined>;
  save(text: string): Promise<void>;
}

/** What became of a call in one step. */
export interface Outcome {
  readonly id: string;
  readonly call: Call;
  /**
   * - `Sent`: it was sent in this step.
   * - `Pending`: it was sent earlier, and is in no block.
   * - `Mined`: it is in a block, and views may not show that yet.
   * - `Waiting`: it comes after an approval or other transactions.
   * - `Skipped`: it would change nothing.
   * - `Failed`: see `error`. It is tried again when it is asked for again.
   */
  readonly state: 'Sent' | 'Pending' | 'Mined' | 'Waiting' | 'Skipped' | 'Failed';
  readonly hash?: Hex;
  readonly error?: ChainError;
}

export interface Receipt {
  readonly hash: Hex;
  readonly block: number;
  readonly gasUsed: bigint;
  /** In wei. */
  readonly fee: bigint;
  /** The id that `submit` gave. */
  readonly job?: number;
  /** The id that `propose` gave. */
  readonly proposal?: bigint;
}

export interface Sender {
  readonly address: Address;
  /** The number of transactions that were in no block at the last step. */
  readonly pending: number;
  /**
   * One step, which never waits for a block. Call it regularly with all that the newest view asks for, also if that is nothing. Outcomes
   * are in the order of the calls. It throws only if the endpoint or the journal fails.
   */
  send(calls: readonly Call[]): Promise<Outcome[]>;
  /** For commands: approves tokens if needed, sends, and waits until the call is in a block. */
  sendAndWait(call: Call, options?: { readonly signal?: AbortSignal | undefined }): Promise<Receipt>;
}

export interface AccountOptions {
  readonly rpc: string;
  /** The private key. */
  readonly account: Uint8Array;
  readonly signal?: AbortSignal | undefined;
}

/** How far a deployment is. */
export interface DeployProgress {
  /** That of the first contract. */
  readonly nonce: number;
  /** For each contract, all transactions that were signed to create it. */
  readonly hashes: readonly (readonly Hex[])[];
}

export interface DeployOptions extends AccountOptions {
  /** `save` is called before each transaction is sent. With its last `progress` and the same options, a deployment goes on. */
  readonly record?: { readonly progress: DeployProgress | undefined; save(progress: DeployProgress): Promise<void> };
  readonly token: Address;
  /** The name in votes: 32 to 128 bytes that no other deployment has. */
  readonly network: string;
  readonly unit: bigint;
  /** See {@link ChainView.hasFixedDeposits}. */
  readonly hasFixedDeposits?: boolean;
  readonly periodSeconds: number;
  /** In basis points. */
  readonly fee: number;
  readonly bonds: Bonds;
  readonly founders: readonly Member[];
}

export interface DeployWorkersOptions extends AccountOptions, Pick<DeployOptions, 'record'> {
  readonly stakes: Address;
}

/** What can be known before a deployment. */
export interface ChainFacts {
  readonly chainId: number;
  readonly token: ChainView['token'];
  /** Of the account, in wei. */
  readonly balance: bigint;
  /** An upper estimate for all contracts, and for Workers alone, in wei. */
  readonly deploymentFee: bigint;
  readonly workersFee: bigint;
}

export interface Encodings {
  /** `Jobs.digestOf`. */
  accountsDigest(deployment: { readonly contracts: { readonly jobs: Address } }, accounts: Accounts): Hex;
  /** `Stakes.versionOf`. */
  statementVersion(
    deployment: { readonly chainId: number; readonly contracts: { readonly stakes: Address } },
    statement: Statement,
  ): Hex;
}
