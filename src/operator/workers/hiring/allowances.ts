import { errorMessage, type Log } from '../../../lib/base/index.ts';
import type { PayrollReply, PayrollRequest } from '../../../network/overlay/index.ts';
import { pollMs } from '../../chain/follower.ts';
import { isOffered } from './calls.ts';
import { type Ledger, least, most, owedOf, spentOf, sum, withReply } from './ledger.ts';
import type { Hiring } from './world.ts';

/** An allowance lasts for this many rounds of the follower. */
const VALID = { rounds: 10, minMs: 30_000 } as const;

/** A validator that reports. */
export interface PayingHost {
  readonly name: string;
  ask(request: PayrollRequest): Promise<PayrollReply>;
}

/** What workers can still earn in this period: the rest of the budget, as far as the gas account has tokens beyond its debts. */
export const freeOf = ({ terms, ledger, view, employer }: Hiring): bigint =>
  most(0n, least((terms?.budget ?? 0n) - spentOf(ledger), employer.tokens - owedOf(ledger, view.deposits)));

/**
 * Divides the free tokens among the hosts, and counts what their workers have earned.
 *
 * Caveat: the allowance of a host that stops reporting goes to the others. If it has used some, that counts against a later budget.
 */
export class Allowances {
  /** By validator: the most that it may have promised beyond the ledger. */
  readonly #claims = new Map<string, bigint>();
  /** When a validator was last asked in vain, counted in calls of `renew`. */
  readonly #failedIn = new Map<string, number>();
  #round = 0;
  #pending: bigint | undefined;

  /** The pay of tasks that the ledger lacks: they are being computed or checked, or exceed the budget. Undefined while a validator has not said. */
  get pending(): bigint | undefined {
    return this.#pending;
  }

  /** The most that hosts may have promised beyond the ledger. */
  get promised(): bigint {
    return sum([...this.#claims.values()]);
  }

  /** Until then, one of them may have pay that the ledger lacks. */
  hasAsked(validators: readonly PayingHost[]): boolean {
    return validators.every(({ name }) => this.#claims.has(name) || this.#failedIn.has(name));
  }

  async renew(hiring: Hiring, validators: readonly PayingHost[], log: Log): Promise<Ledger> {
    const { view, terms, employer } = hiring;
    const open = hiring.models.filter((model) => employer.keys.length > 0 && isOffered(hiring, model));
    const modelsOf = (name: string): string[] =>
      open.filter(({ host }) => host === name).map(({ place }) => place.modelUid);
    const hosts = validators.filter(({ name }) => modelsOf(name).length > 0);
    const validMs = Math.max(VALID.minMs, VALID.rounds * pollMs(view.periodSeconds));
    let { ledger } = hiring;
    const begun = new Map<string, bigint>();
    for (const { name, ask } of [...this.#formerHosts(validators, hosts), ...hosts]) {
      const [models, free] = [modelsOf(name), freeOf({ ...hiring, ledger })];
      const elsewhere = sum([...this.#claims].flatMap(([other, claim]) => (other === name ? [] : claim)));
      const allowance = models.length === 0 ? 0n : most(0n, least(free / BigInt(hosts.length), free - elsewhere));
      const earning = Object.entries(ledger.accounts).filter(([, { dropped }]) => dropped === undefined);
      const totals = Object.fromEntries(earning.map(([key, { earned }]) => [key, earned]));
      try {
        const reply = await ask({
          contract: view.contract,
          price: terms?.price ?? 0n,
          totals,
          allowance,
          models,
          validMs,
        });
        const counted = withReply(ledger, reply, view.deposits);
        const uncounted = sum(
          earning.map(([key]) => most(0n, (reply.totals[key] ?? 0n) - (counted.accounts[key]?.earned ?? 0n))),
        );
        this.#claims.set(name, most(allowance - (spentOf(counted) - spentOf(ledger)), uncounted + reply.reserved));
        begun.set(name, uncounted + reply.reserved);
        this.#failedIn.delete(name);
        ledger = counted;
      } catch (error) {
        // The request may have arrived.
        if (allowance > 0n) this.#claims.set(name, most(allowance, this.#claims.get(name) ?? 0n));
        else this.#claims.delete(name);
        if (!this.#failedIn.has(name))
          log.warn({ node: name, err: errorMessage(error) }, 'the pay of workers cannot be fetched');
        this.#failedIn.set(name, this.#round);
      }
    }
    // A former host that was not asked in this round may still use all of its allowance.
    const amounts = validators.flatMap(({ name }) =>
      this.#failedIn.has(name) ? [] : (begun.get(name) ?? this.#claims.get(name) ?? []),
    );
    this.#pending = amounts.length === validators.length ? sum(amounts) : undefined;
    return ledger;
  }

  /** Any validator may have been a host before a restart. Few are asked in a round, since transactions wait meanwhile. */
  #formerHosts(validators: readonly PayingHost[], hosts: readonly PayingHost[]): readonly PayingHost[] {
    this.#round += 1;
    for (const known of [this.#claims, this.#failedIn])
      for (const name of known.keys()) if (!validators.some((one) => one.name === name)) known.delete(name);
    const waited = ({ name }: PayingHost): number => this.#round - (this.#failedIn.get(name) ?? -VALID.rounds);
    const isDue = (one: PayingHost): boolean => {
      const claim = this.#claims.get(one.name);
      return claim === undefined ? waited(one) >= VALID.rounds : claim > 0n;
    };
    return validators
      .filter((one) => !hosts.includes(one) && isDue(one))
      .sort((a, b) => waited(b) - waited(a))
      .slice(0, 2);
  }
}
