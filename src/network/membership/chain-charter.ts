import { z } from 'zod';
import { count, uidText } from './schemas.ts';

/** What a charter says about the chain of its network. Amounts are decimal strings of the token's smallest unit. */

type Hex = `0x${string}`;

/** The model in the votes for statements. No Model may have this uid. */
export const SETTLEMENT_MODEL = 'settlement';

export const MAX_CHARTER_KEYS = 2000;
export const MAX_CHARTER_JOBS = 256;
export const MAX_ACCUSED = 256;
export const MAX_WORKER_CONTRACTS = 8;

export interface CharterKey {
  /** Address of the stake key. */
  readonly key: Hex;
  /** Its limit on the chain. */
  readonly limit: number;
  /** The limit that our charter or agreement gives it. 0: the key is to be removed. */
  readonly wanted: number;
  /** Absent if it has no deposit. */
  readonly state?: 'Active' | 'Leaving' | 'Slashed' | 'Withdrawn';
  /** The weight of its deposit. */
  readonly weight?: number;
  /** The period since which no validator has this key. */
  readonly missingIn?: number;
  /** Whether a verdict against it has been applied. */
  readonly isJudged?: boolean;
}

/** The weights at the start of a period, which decide its statement. */
export interface CharterSnapshot {
  readonly period: number;
  readonly weights: readonly { readonly key: Hex; readonly weight: number }[];
  /** Agreed weight without a deposit. It counts like a key that never signs. */
  readonly vacant?: number | undefined;
}

/** A job that the network has accepted, or for which a key holds a bond. */
export interface CharterJob {
  readonly id: number;
  /** uid of its model. */
  readonly model?: string;
  /** The buyer's peer id. It comes from the chain, and may be any text. */
  readonly peerId: string;
  readonly specDigest: Hex;
  readonly pay: 'audits' | 'gain';
  /** The work that is wanted in each period. */
  readonly work: number;
  /** With `pay: gain`: the training steps of all validators that the pay of a period is worth. Absent: any number. */
  readonly steps?: number;
  /** Periods, as in the contract. */
  readonly start: number;
  readonly end: number;
  readonly budget: string;
  readonly price: string;
  readonly maxPrice: string;
  readonly earned: string;
  /** The cumulative pay of each key. */
  readonly pays: readonly { readonly key: Hex; readonly amount: string }[];
  readonly bonded: readonly Hex[];
  /** Below the minimum price, or ended: it is not trained. */
  readonly isPaused: boolean;
  readonly isClosed: boolean;
  /** Once it is closed: unix seconds until which its model is kept, unless a key holds the result for pay. */
  readonly keptUntil?: number;
  readonly result?: { readonly version: Hex; readonly height: number };
}

/** The deposit of a worker against which a validator reports evidence. */
export interface AccusedDeposit {
  readonly key: Hex;
  /** False once it is burned or withdrawn. */
  readonly isAtStake: boolean;
}

export interface ChainCharter {
  readonly chainId: number;
  readonly stakes: Hex;
  readonly jobs: Hex;
  /** The name in votes. */
  readonly network: string;
  /** The finalized block at which these facts last changed. */
  readonly block?: number;
  /** Unix seconds at which period 0 began. */
  readonly genesis: number;
  readonly periodSeconds: number;
  /** The first period that no statement has covered. */
  readonly nextPeriod: number;
  /** Whether enough founders have deposited for statements to count. */
  readonly isOpen: boolean;
  /** The owner to whose deposits our signers consent. */
  readonly withdrawal?: Hex;
  readonly keys: readonly CharterKey[];
  readonly snapshots: readonly CharterSnapshot[];
  /** Jobs stay until their results need no longer be kept. */
  readonly work: readonly CharterJob[];
  /** Where data and bases of the models of jobs may come from, also after redirects. */
  readonly hosts: readonly string[];
  /** The most weights that the model of a job may train. */
  readonly maxWeights?: number;
  /** The last contracts that `spec.chain.workers` has named, oldest first. Deposits stay in them when the spec changes. */
  readonly workerContracts?: readonly Hex[];
  readonly accused?: readonly AccusedDeposit[];
  /** For the operator: the jobs that have not begun to train in time. Absent if there are none. */
  readonly stuck?: readonly number[];
  /** For the operator too. Absent if there are none. */
  readonly interrupted?: readonly InterruptedJob[];
}

/** A job that has lost its place before it began to train, and before its time for that was up. */
export interface InterruptedJob {
  readonly id: number;
  /** How long it had had a place when it last lost one. */
  readonly seconds: number;
  /** Present while it has a place again: since when, in Unix seconds. */
  readonly resumedAt?: number;
}

/** Older ones are forgotten, and so tried again. */
export const MAX_STUCK_JOBS = 2048;
/** Enough for the 128 untried jobs of a view, and for the last ones that have ended. */
export const MAX_INTERRUPTED_JOBS = 144;

/** The job that a model is trained for. */
export const jobOf = (charter: { readonly chain?: ChainCharter }, uid: string): CharterJob | undefined =>
  charter.chain?.work.find((job) => job.model === uid);

const hex = (digits: number, what: string) => {
  const pattern = new RegExp(`^0x[0-9a-f]{${digits}}$`);
  return z.custom<Hex>((text) => typeof text === 'string' && pattern.test(text), `is not ${what} in lower case`);
};
/** An address on a chain. */
export const chainAddressText = hex(40, 'an address');
const word = hex(64, '32 bytes of hex');
export const amountText = z.string().regex(/^(0|[1-9][0-9]{0,77})$/, 'is not a whole amount');
const perKey = <T extends z.ZodType>(item: T) => z.array(item).max(MAX_CHARTER_KEYS).readonly();

const job = z.object({
  id: count,
  model: uidText.exactOptional(),
  peerId: z.string().max(256),
  specDigest: word,
  pay: z.enum(['audits', 'gain']),
  work: count,
  steps: count.exactOptional(),
  start: count,
  end: count,
  budget: amountText,
  price: amountText,
  maxPrice: amountText,
  earned: amountText,
  pays: perKey(z.object({ key: chainAddressText, amount: amountText })),
  bonded: perKey(chainAddressText),
  isPaused: z.boolean(),
  isClosed: z.boolean(),
  keptUntil: count.exactOptional(),
  result: z.object({ version: word, height: count }).exactOptional(),
});

export const chainCharterSchema: z.ZodType<ChainCharter> = z.object({
  chainId: count,
  stakes: chainAddressText,
  jobs: chainAddressText,
  network: z.string().min(32).max(128),
  block: count.exactOptional(),
  genesis: count,
  periodSeconds: z.int().min(1),
  nextPeriod: count,
  isOpen: z.boolean(),
  withdrawal: chainAddressText.exactOptional(),
  keys: perKey(
    z.object({
      key: chainAddressText,
      limit: count,
      wanted: count,
      state: z.enum(['Active', 'Leaving', 'Slashed', 'Withdrawn']).exactOptional(),
      weight: count.exactOptional(),
      missingIn: count.exactOptional(),
      isJudged: z.boolean().exactOptional(),
    }),
  ),
  snapshots: z
    .array(
      z.object({
        period: count,
        weights: perKey(z.object({ key: chainAddressText, weight: count })),
        vacant: count.optional(),
      }),
    )
    .max(16)
    .readonly(),
  work: z.array(job).max(MAX_CHARTER_JOBS).readonly(),
  hosts: z.array(z.string().max(260)).max(64).readonly(),
  maxWeights: count.exactOptional(),
  workerContracts: z.array(chainAddressText).max(MAX_WORKER_CONTRACTS).readonly().exactOptional(),
  stuck: z.array(count).max(MAX_STUCK_JOBS).readonly().exactOptional(),
  interrupted: z
    .array(z.object({ id: count, seconds: count, resumedAt: count.exactOptional() }))
    .max(MAX_INTERRUPTED_JOBS)
    .readonly()
    .exactOptional(),
  accused: z
    .array(z.object({ key: chainAddressText, isAtStake: z.boolean() }))
    .max(MAX_ACCUSED)
    .readonly()
    .exactOptional(),
});
