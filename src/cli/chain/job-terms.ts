/** Makes the terms of a job from what a buyer asks for. Pure. */
import { createHash } from 'node:crypto';
import { type ModelSpec, settingsOf } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import type { ChainView, Hex, JobTerms } from '../../market/chain/index.ts';
import { readTokens, tokens, WHOLE } from './amounts.ts';

const MILLION = 1_000_000n;
/** Limits of the contract. The price is in the token's smallest unit. */
const MIN_PRICE = 8n;
const MAX_PERIODS = 1000;
/** A fall of the validation loss by 0.1. */
const DEFAULT_GAIN = 100_000;

export interface TermsFlags {
  readonly budget: string;
  readonly work?: number;
  readonly periods: number;
  readonly price?: string;
  readonly maxPrice?: string;
  readonly pay: JobTerms['pay'];
  /** Tells apart jobs that are the same in all else. */
  readonly run: number;
}

export interface Order {
  readonly terms: JobTerms;
  readonly budget: bigint;
  /** Budget and fee together. */
  readonly funds: bigint;
  /** The same for the same command, whatever has changed on the chain. So a repeated command pays nothing. */
  readonly salt: Hex;
}

/** @param bytes the spec as it is published. @throws CommandError */
export function orderOf(flags: TermsFlags, spec: ModelSpec, bytes: Uint8Array, view: ChainView): Order {
  const { token, rules } = view;
  const { pay, periods } = flags;
  const read = (flag: string, text: string | undefined) => (text === undefined ? text : readTokens(flag, text, token));
  const budget = readTokens('--budget', flags.budget, token);
  const [price, highest] = [read('--price', flags.price), read('--max-price', flags.maxPrice)];
  if (budget === 0n) throw usageError('The budget is 0.', 'Set --budget to what you pay at most.');
  if (periods > MAX_PERIODS) throw usageError(`A job lasts at most ${MAX_PERIODS} periods.`, 'Lower --periods.');
  const limit = highest ?? price;
  const affordable = (each: bigint): bigint => (budget * MILLION) / (each * BigInt(periods));
  const work = flags.work ?? (limit ? bounded(affordable(limit)) : usualWork(pay, spec, view));
  const maxPrice = limit ?? affordable(BigInt(work));
  const firstPrice = price ?? (maxPrice / 2n < MIN_PRICE ? maxPrice : maxPrice / 2n);
  if (firstPrice < MIN_PRICE) {
    throw usageError(
      `The price for a million units of work would be below ${tokens(MIN_PRICE, token)}, the lowest that is possible.`,
      limit === undefined ? 'Raise --budget, or lower --work.' : 'Raise --price or --max-price.',
    );
  }
  if (firstPrice > maxPrice) throw usageError('--price is above --max-price.', 'Lower one, or raise the other.');
  const asked = [budget, flags.work, periods, price, highest, pay, flags.run].join('/');
  return {
    terms: { pay, work, periods, firstPrice, maxPrice },
    budget,
    // Rounded up, since the contract rounds down when it takes the budget from the funds.
    funds: budget + (budget * BigInt(rules.fee) + BigInt(WHOLE - 1)) / BigInt(WHOLE),
    salt: `0x${createHash('sha256').update(`${asked}/`).update(bytes).digest('hex')}`,
  };
}

const bounded = (work: bigint): number => Math.min(Number.MAX_SAFE_INTEGER, Math.max(1, Number(work)));

/** Half of the steps that the validators would take in a period if a step took no time. */
function usualWork(pay: JobTerms['pay'], spec: ModelSpec, { keys, periodSeconds }: ChainView): number {
  if (pay === 'gain') return DEFAULT_GAIN;
  const { localSteps } = settingsOf(spec);
  const validators = Math.max(1, keys.filter(({ deposit }) => deposit?.state === 'Active').length);
  return Math.ceil((validators * localSteps * periodSeconds * 1000) / spec.learning.waitMilliseconds / 2);
}

/** What a buyer should know about those who decide on the pay. */
export function quorumWarnings({ keys, openedAt }: ChainView): string[] {
  const weights = new Map<string, number>();
  for (const { deposit } of keys) {
    if (deposit !== undefined) weights.set(deposit.owner, (weights.get(deposit.owner) ?? 0) + deposit.weight);
  }
  const total = [...weights.values()].reduce((sum, weight) => sum + weight, 0);
  const [owner] = [...weights].find(([, weight]) => 3 * weight > 2 * total) ?? [];
  return [
    (openedAt === 0 || total === 0) && 'Too few validators have a deposit. Nobody is paid for the job until more do.',
    owner !== undefined &&
      `The owner ${owner} has more than two thirds of the deposits. It alone can pay itself the highest price in each period, without any work.`,
  ].filter((warning) => warning !== false);
}
