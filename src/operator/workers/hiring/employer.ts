import { type ChainSpec, REASONS, ROWS_PER_PRICE } from '../../../api/index.ts';
import { errorMessage, type Log } from '../../../lib/base/index.ts';
import { jsonIfValid } from '../../../lib/codec/index.ts';
import {
  type Address,
  type Call,
  type Chain,
  type Journal,
  lowerCase,
  parseAmount,
  type WorkTerms,
} from '../../../market/chain/index.ts';
import { type Problem, problemOf } from '../../chain/problem.ts';
import { Allowances, type PayingHost } from './allowances.ts';
import { hiringCalls } from './calls.ts';
import { admissionOf } from './enlisted.ts';
import { inPeriod, type Ledger, least, ledgerSchema, owedOf, sum, withDeposits, withWaiting } from './ledger.ts';
import type { Hiring, HiringState } from './world.ts';

/** Amounts have 128 bits in the contract, and a deposit is a hundred prices. */
const MAX_AMOUNT = 2n ** 120n;

export interface HiringRound extends Pick<Hiring, 'network' | 'models' | 'existing' | 'invited' | 'revoked'> {
  readonly spec: ChainSpec['workers'];
  readonly chain: Pick<Chain, 'workers' | 'balances'>;
  readonly employer: Omit<Hiring['employer'], 'tokens'>;
  readonly validators: readonly PayingHost[];
  readonly whyDropped: (peerId: string) => string | undefined;
  readonly signal: AbortSignal;
  readonly log: Log;
}

/**
 * Hires the workers of one Network.
 *
 * Guarantees:
 * - A total is in the record before it is paid, and each period adds at most its budget to the totals.
 *   Periods without a budget together add at most the rest of the last one.
 * - A failure here does not hold up the network's other transactions.
 * - A contract that the spec no longer names is served until its debts are paid and its offers closed.
 */
export class Employer {
  state: HiringState = {};
  readonly #record: Journal;
  readonly #allowances = new Allowances();
  #saved: { readonly ledger: Ledger | undefined } | undefined;
  /** Nothing is left to do in the contract of the ledger, which the spec no longer names. */
  #isDone = false;

  constructor(record: Journal) {
    this.#record = record;
  }

  /** The tokens of the gas account that workers have earned, or can earn with the allowances of their hosts. */
  get reserved(): bigint {
    const [ledger, view] = [this.#saved?.ledger, this.state.hiring?.view];
    if (ledger === undefined || this.#isDone) return 0n;
    // Until the contract has been read, nothing is known to be paid.
    if (view === undefined) return sum(Object.values(ledger.accounts).map(({ earned }) => earned)) + ledger.budget;
    return owedOf(ledger, view.deposits) + least(this.#allowances.promised, ledger.budget);
  }

  /** True also while the ledger has not been read. */
  get isOwing(): boolean {
    return this.#saved === undefined || (this.#saved.ledger !== undefined && !this.#isDone);
  }

  async calls(round: HiringRound): Promise<readonly Call[]> {
    try {
      return await this.#step(round);
    } catch (error) {
      round.signal.throwIfAborted();
      const problem = problemOf(error);
      if (problem.reason !== this.state.problem?.reason)
        round.log.warn({ err: errorMessage(error) }, 'workers cannot be hired');
      this.state = { ...this.state, problem };
      return [];
    }
  }

  async #step(round: HiringRound): Promise<readonly Call[]> {
    const { spec, chain, network, models, existing, invited, revoked, signal, log } = round;
    this.#saved ??= { ledger: await this.#load(log) };
    const named = spec && lowerCase(spec.contract);
    const contract = this.#isDone ? named : (this.#saved.ledger?.contract ?? named);
    if (contract === undefined) {
      this.state = {};
      return [];
    }
    const known = this.#saved.ledger?.contract === contract ? this.#saved.ledger : undefined;
    const keys = Object.keys(known?.accounts ?? {}).map(lowerCase);
    const view = await chain.workers(contract, { models: models.map(({ digest }) => digest), keys, signal });
    // Read after the view, so that a payment between the two seems to cost twice, and not nothing.
    const employer = { ...round.employer, tokens: (await chain.balances(round.employer.address)).token };
    const { terms, problem } = termsOf(spec, contract, view.token.decimals);
    const budget = terms?.budget ?? 0n;
    const last = known ?? { contract, period: view.period, budget, accounts: {} };
    const opened = withDeposits(inPeriod(last, last.period, budget), view.deposits, round.whyDropped);
    const world: Hiring = { network, view, ledger: opened, terms, models, existing, invited, revoked, employer };
    const counted = await this.#allowances.renew(world, round.validators, log);
    const ledger = withWaiting(inPeriod(counted, view.period, budget), admissionOf(world).waiting);
    if (known === undefined || textOf(ledger) !== textOf(known)) await this.#record.save(textOf(ledger));
    this.#saved = { ledger };
    const hiring = { ...world, ledger, pending: this.#allowances.pending };
    const calls = hiringCalls(hiring);
    this.state = { hiring, problem };
    this.#isDone =
      contract !== named &&
      calls.length === 0 &&
      this.#allowances.hasAsked(round.validators) &&
      this.#allowances.promised === 0n &&
      owedOf(ledger, view.deposits) === 0n;
    return calls;
  }

  async #load(log: Log): Promise<Ledger | undefined> {
    const text = await this.#record.load();
    if (text === undefined) return undefined;
    const ledger = jsonIfValid(Buffer.from(text), ledgerSchema);
    if (ledger === undefined)
      log.warn({}, 'the ledger of workers cannot be read; starting from the totals of their hosts');
    return ledger;
  }
}

const textOf = (ledger: Ledger): string => JSON.stringify(ledgerSchema.encode(ledger));

function termsOf(
  spec: ChainSpec['workers'],
  contract: Address,
  decimals: number,
): { readonly terms?: WorkTerms; readonly problem?: Problem } {
  const refused = (message: string) => ({ problem: { reason: REASONS.CannotHire, message } });
  if (spec === undefined || lowerCase(spec.contract) !== contract)
    return refused(
      `The workers of the earlier contract ${contract} are paid first. Keep tokens in the gas account, and wait a period.`,
    );
  try {
    const [price, budget] = [parseAmount(spec.price, decimals), parseAmount(spec.budget, decimals)];
    if (price > MAX_AMOUNT || budget > MAX_AMOUNT)
      return refused('spec.chain.workers has more tokens than the contract can count. Lower price and budget.');
    // Otherwise small tasks would be rounded to nothing.
    if (price < ROWS_PER_PRICE)
      return refused("spec.chain.workers.price pays less than the token's smallest unit for a row. Raise it.");
    return { terms: { price, budget } };
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    return refused(`Correct spec.chain.workers: ${error.message}.`);
  }
}
