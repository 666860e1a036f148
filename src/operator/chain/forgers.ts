import { type Address, type Call, ChainError, type Statement, type WorkerDeposit } from '../../market/chain/index.ts';
import { type AccusedDeposit, MAX_ACCUSED } from '../../network/membership/index.ts';
import type { HeldStatement } from './calls.ts';
import type { Round } from './follower.ts';
import type { Reporting } from './reporting.ts';

/** A deposit stays listed this long after its last report, since reports name a few at a time. */
const MEMORY_MS = 3_600_000;

export interface ForgersRound extends Pick<Round, 'outcomes' | 'signal' | 'log'> {
  readonly chain: Pick<Round['chain'], 'workers'>;
  readonly view: Pick<Round['view'], 'nextPeriod'>;
  /** Those in which the network hires workers, or has done so. */
  readonly contracts: readonly Address[];
  /** Those of the last charter. */
  readonly recorded: readonly AccusedDeposit[] | undefined;
  readonly validators: readonly { readonly report: Pick<Reporting['report'], 'forgeries'> }[];
  readonly statements: readonly HeldStatement[];
  /** Unix ms. */
  readonly now: number;
}

/**
 * Follows the deposits of workers against which validators report evidence, and burns those with a verdict. It saves nothing: validators
 * repeat a verdict until the charter says that the deposit is gone.
 */
export class Forgers {
  /** For the charter. Undefined until the first round. */
  accused: readonly AccusedDeposit[] | undefined;
  readonly #reportedAt = new Map<Address, number>();
  /** The contract of each deposit that is at stake. */
  #heldIn: ReadonlyMap<Address, Address> = new Map();
  /** Those with a verdict on a deposit that is at stake, by period. */
  readonly #statements = new Map<number, Statement>();

  /** A contract that cannot be read does not hold up other calls. */
  async calls(round: ForgersRound): Promise<readonly Call[]> {
    const { statements, outcomes, view, log } = round;
    await this.#read(round).catch((error: unknown) => {
      if (!(error instanceof ChainError)) throw error;
      log.warn({ err: error.message }, 'the deposits of accused workers cannot be read');
    });
    // A later statement has been accepted in its place.
    for (const { call, error } of outcomes)
      if (call.do === 'slashWorker' && error?.reason === 'Reverted') this.#statements.delete(call.statement.period);
    for (const { certified } of statements) this.#statements.set(certified.statement.period, certified.statement);
    const atStake = new Set(this.accused?.flatMap(({ key, isAtStake }) => (isAtStake ? key : [])));
    const calls = new Map<Address, Call>();
    for (const [period, statement] of this.#statements) {
      const due = statement.verdicts.filter(({ key }) => atStake.has(key));
      if (due.length === 0) this.#statements.delete(period);
      else if (period < view.nextPeriod)
        for (const { key } of due) {
          const contract = this.#heldIn.get(key);
          if (contract !== undefined) calls.set(key, { do: 'slashWorker', contract, key, statement });
        }
    }
    return [...calls.values()];
  }

  async #read(round: ForgersRound): Promise<void> {
    const { recorded = [], validators, now } = round;
    const reported = new Set(validators.flatMap(({ report }) => report.forgeries?.map(({ key }) => key) ?? []));
    this.accused ??= recorded;
    const listed = new Set(this.accused.map(({ key }) => key));
    for (const key of this.#reportedAt.keys()) if (!listed.has(key)) this.#reportedAt.delete(key);
    for (const key of listed) if (reported.has(key) || !this.#reportedAt.has(key)) this.#reportedAt.set(key, now);
    // One that is gone is listed only while a validator still has to hear that.
    const kept = this.accused.filter(
      ({ key, isAtStake }) => isAtStake && now - (this.#reportedAt.get(key) ?? 0) < MEMORY_MS,
    );
    const keys = [...new Set([...kept.map(({ key }) => key), ...reported])];
    const deposits = keys.length > 0 ? await readDeposits(round, keys) : [];
    const held = deposits.filter(({ state }) => state === 'Active' || state === 'Leaving');
    // A key may have enlisted again in a later contract. Its oldest deposit is the first to become free.
    this.#heldIn = new Map(held.toReversed().map(({ key, contract }) => [key, contract]));
    this.accused = [...new Set(deposits.map(({ key }) => key))]
      .map((key) => ({ key, isAtStake: this.#heldIn.has(key) }))
      .slice(0, MAX_ACCUSED);
  }
}

async function readDeposits(
  { chain, contracts, signal }: ForgersRound,
  keys: readonly Address[],
): Promise<readonly (WorkerDeposit & { readonly contract: Address })[]> {
  const read = contracts.map(async (contract) => {
    try {
      return (await chain.workers(contract, { keys, signal })).deposits.map((deposit) => ({ ...deposit, contract }));
    } catch (error) {
      // A spec has named a wrong address.
      if (error instanceof ChainError && error.reason === 'WrongContracts') return [];
      throw error;
    }
  });
  return (await Promise.all(read)).flat();
}
