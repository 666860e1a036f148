// What is on the chain. Amounts are in the token's smallest unit, times in seconds since 1970, and addresses in lower case.

export type Address = `0x${string}`;
export type Hex = `0x${string}`;

export interface Deployment {
  readonly chainId: number;
  readonly contracts: Readonly<Record<'stakes' | 'jobs' | 'storage' | 'governance', Address>>;
}

/** The first release of murmur that deployed these contracts. */
export type ContractsRelease = '0.3.0' | '0.4.0';

/** What `murmur chain deploy` writes. */
export interface DeploymentFile extends Deployment {
  readonly v: 1;
  /** The name in votes. */
  readonly network: string;
  /** Multiaddrs with peer ids, where buyers fetch results. */
  readonly endpoints: readonly string[];
  /** The transactions that created Governance, Stakes, Jobs and Storage. */
  readonly transactions: readonly Hex[];
  /** Files of 0.3.0 lack it. */
  readonly workers?: WorkersDeployment | undefined;
}

/** The contract Workers, and the transaction that created it. */
export interface WorkersDeployment {
  readonly contract: Address;
  readonly transaction: Hex;
}

/** The contracts that hold tokens. */
export type Holder = 'stakes' | 'jobs' | 'storage';
/** A contract that may take tokens. Workers is named by its address, since a deployment can get it later. */
export type Spender = Holder | Address;
export type JobOrder = 'HighestPrice' | 'Oldest' | 'LargestBudget';

/** `first` and `verdict` are in basis points. */
export type Penalties = Readonly<Record<'first' | 'verdict' | 'multiplier', number>>;
export type Bonds = Readonly<Record<'job' | 'holding' | 'challenge', bigint>>;

export interface Release {
  readonly version: string;
  /** The SHA-256 of the image's manifest. */
  readonly digest: Hex;
}

export interface ChainRules {
  /** In basis points. */
  readonly fee: number;
  readonly penalties: Penalties;
  readonly bonds: Bonds;
  readonly order: JobOrder;
  readonly release?: Release;
}

export type DepositState = 'Active' | 'Leaving' | 'Slashed' | 'Withdrawn';

export interface Deposit {
  readonly owner: Address;
  readonly operator: Address;
  /** The Ed25519 public key of the validator. */
  readonly identity: Hex;
  readonly state: DepositState;
  readonly principal: bigint;
  readonly amount: bigint;
  readonly weight: number;
  /** When it can be withdrawn; 0 while it is active. */
  readonly freeAt: number;
  readonly laterPenalty: bigint;
  /** Whether a verdict against the key was applied. */
  readonly isJudged: boolean;
}

export interface ChainKey {
  readonly key: Address;
  readonly limit: number;
  readonly deposit?: Deposit;
}

/** The weights that count for the statement of a period, in the ascending order of keys. Keys without weight are left out. */
export interface Snapshot {
  readonly period: number;
  readonly weights: readonly { readonly key: Address; readonly weight: number }[];
  /** Agreed weight without a deposit. It counts like a key that never signs. */
  readonly vacant?: number | undefined;
}

export interface JobTerms {
  readonly pay: 'audits' | 'gain';
  /** Wanted in each period. A larger number on the chain is read as `Number.MAX_SAFE_INTEGER`. */
  readonly work: number;
  readonly periods: number;
  /** For a million units of work. */
  readonly firstPrice: bigint;
  readonly maxPrice: bigint;
}

export interface JobResult {
  /** The SHA-256 digest in the CID of the version. */
  readonly version: Hex;
  readonly pieceRoot: Hex;
  readonly pieces: number;
  readonly height: number;
}

export interface Holding {
  readonly key: Address;
  readonly payer: Address;
  readonly state: 'Open' | 'Kept' | 'Failed';
  readonly until: number;
  readonly openChallenges: number;
  readonly bond: bigint;
}

export interface OpenChallenge {
  readonly key: Address;
  readonly index: number;
  readonly challenger: Address;
  readonly deadline: number;
  readonly fee: bigint;
}

/** An offer of pay for keeping a result. */
export interface JobStorage {
  readonly offeredAt: number;
  readonly periods: number;
  /** The number of holders that are still wanted. */
  readonly vacant: number;
  /** For each holder, for all periods. */
  readonly pay: bigint;
  readonly bond: bigint;
  readonly challengeFee: bigint;
  /** Holders can register before this time. It is 0 while the job is not closed. */
  readonly registerUntil: number;
  readonly holdings: readonly Holding[];
  /** Also those whose deadline has passed. */
  readonly challenges: readonly OpenChallenge[];
}

export interface ChainJob {
  readonly id: number;
  readonly buyer: Address;
  /** Untrusted, like the spec. */
  readonly peerId: string;
  /** It matches `specDigest`, its SHA-256. */
  readonly spec: Uint8Array;
  readonly specDigest: Hex;
  readonly terms: JobTerms;
  /** In basis points. */
  readonly fee: number;
  /** Work is paid from the period `start` until before `end`. */
  readonly start: number;
  readonly end: number;
  readonly funds: bigint;
  readonly budget: bigint;
  readonly bond: bigint;
  /** The price in the first period that is not settled. */
  readonly price: bigint;
  /** `start`, or the period after that of the newest report. */
  readonly pricedIn: number;
  readonly earned: bigint;
  readonly assigned: bigint;
  readonly collected: bigint;
  /** 0 while it is not closed. */
  readonly closedAt: number;
  /** Whether it can be closed, or was. */
  readonly isOver: boolean;
  readonly pays: readonly (Pay & { readonly collected: bigint })[];
  /** A bond returns to its payer, also if the key has another gas account by then. */
  readonly bonds: readonly {
    readonly key: Address;
    readonly payer: Address;
    readonly state: 'Held' | 'Returned' | 'Lost';
  }[];
  readonly result?: JobResult;
  readonly storage?: JobStorage;
}

/** The state of a deployment at one block. */
export interface ChainView {
  readonly block: { readonly number: number; readonly hash: Hex; readonly time: number };
  readonly network: string;
  readonly contractsRelease: ContractsRelease;
  /** The start of period 0. */
  readonly genesis: number;
  readonly periodSeconds: number;
  /** The period of the block. */
  readonly period: number;
  /** The period after that of the newest settled statement. */
  readonly nextPeriod: number;
  /** 0 until enough founders have deposited. */
  readonly openedAt: number;
  /** The amount that has a weight of 1. */
  readonly unit: bigint;
  /** Whether a key must deposit exactly its limit, and quorums are shares of the limits. Never in 0.3.0. */
  readonly hasFixedDeposits: boolean;
  readonly token: { readonly address: Address; readonly symbol: string; readonly decimals: number };
  readonly rules: ChainRules;
  /** All keys with a deposit, and those that were asked for, in ascending order. */
  readonly keys: readonly ChainKey[];
  /** For the periods whose statement can still be accepted, and the current one. Periods that began before `openedAt` have none. */
  readonly snapshots: readonly Snapshot[];
  /** In ascending order: jobs that are not closed, and closed ones with something to collect, return or keep. Their number is limited. */
  readonly jobs: readonly ChainJob[];
  /** The number of jobs that were ever submitted. */
  readonly jobCount?: number;
  /** Amounts above 0, for owners and operators of deposits and the accounts that were asked for. */
  readonly owed: readonly { readonly contract: Holder; readonly account: Address; readonly amount: bigint }[];
}

/** A stake key, and the largest weight that it may deposit. A limit of 0 removes it. */
export interface Member {
  readonly key: Address;
  readonly limit: number;
}

export interface Verdict {
  readonly key: Address;
  readonly offence: 'FalseClaim' | 'ForgedAnswer';
  /** Validators use one fixed digest for each key, whatever the accusation. The contract punishes a digest once, so a key is judged once. */
  readonly evidence: Hex;
}

export interface Statement {
  readonly period: number;
  readonly members: readonly Member[];
  readonly verdicts: readonly Verdict[];
  /** `accountsDigest` of the accounts. */
  readonly accounts: Hex;
}

/** All that a key has earned in a job so far. */
export interface Pay {
  readonly key: Address;
  readonly amount: bigint;
}

export interface JobReport {
  readonly job: number;
  /** By period. The last entry is that of the statement's period. */
  readonly work: readonly number[];
  /** In the ascending order of keys. If it is empty, the earlier list stays. */
  readonly pays: readonly Pay[];
  readonly abandoned: readonly Address[];
  readonly isDone: boolean;
}

export interface Attestation extends JobResult {
  /** The job whose result it is, or 0. */
  readonly job: number;
  /** The keccak256 of the Model's uid. */
  readonly model: Hex;
  /** `ZERO_HASH` if there is none. */
  readonly parent: Hex;
  readonly spec: Hex;
  readonly data: Hex;
}

export interface Accounts {
  readonly reports: readonly JobReport[];
  readonly versions: readonly Attestation[];
}

export interface CertifiedStatement {
  readonly statement: Statement;
  readonly accounts: Accounts;
  readonly votingSet: Hex;
  /** In any order. Keys are compressed and in hex; signatures have 64 bytes, as the signer gives them. */
  readonly signatures: readonly { readonly stakeKey: string; readonly signature: Uint8Array }[];
}

/** What a proposal can change. */
export type RuleChange =
  | { readonly rule: 'fee'; readonly fee: number }
  | { readonly rule: 'order'; readonly order: JobOrder }
  | { readonly rule: 'penalties'; readonly penalties: Penalties }
  | { readonly rule: 'bonds'; readonly bonds: Bonds }
  | { readonly rule: 'release'; readonly release: Release }
  /** Sends fees of the timelock to an account. */
  | { readonly rule: 'spend'; readonly to: Address; readonly amount: bigint };

/** The gas accounts that some deposits have had. */
export interface KnownOperators {
  readonly accounts: readonly Address[];
  /** False if the endpoint's limit on logs ended the search. */
  readonly isComplete: boolean;
}

/** Who controls the rules and the fees, apart from the owners of deposits. */
export interface TimelockControl {
  /** A `spender` has an allowance on the fees. The other powers are roles of the timelock. */
  readonly strangers: readonly { readonly account: Address; readonly power: TimelockRole | 'spender' }[];
  /** Those that Governance no longer has, or for `admin` the timelock. */
  readonly lostRoles: readonly TimelockRole[];
  /** False if the endpoint's limit on logs ended the search for strangers. */
  readonly isComplete: boolean;
}
export type TimelockRole = 'admin' | 'proposer' | 'executor' | 'canceller';

export type ProposalState =
  | 'Pending'
  | 'Active'
  | 'Canceled'
  | 'Defeated'
  | 'Succeeded'
  | 'Queued'
  | 'Expired'
  | 'Executed';

export interface Proposal {
  readonly id: bigint;
  readonly proposer: Address;
  /** Untrusted. */
  readonly description: string;
  readonly changes: readonly RuleChange[];
  /** Calls that are none of those changes. Voters must be shown them. */
  readonly otherCalls: readonly { readonly target: Address; readonly value: bigint; readonly data: Hex }[];
  readonly state: ProposalState;
  readonly voteStart: number;
  readonly voteEnd: number;
  /** When it can be executed; 0 until it is queued. */
  readonly eta: number;
  readonly votes: Readonly<Record<'for' | 'against' | 'abstain', number>>;
  /** The weight that must vote for it. It is not known before the vote starts. */
  readonly quorum?: number;
}
