import { creditOf, NO_TALLY } from '../audit/index.ts';
import type { Address } from '../chain/index.ts';
import type { CharterJob } from '../membership/index.ts';
import { median } from '../trust/index.ts';
import { type Facts, whoSays } from './facts.ts';
import { abandonPeriods, periodsFrom } from './periods.ts';
import type { Row } from './sheet.ts';

/**
 * `creditOf` believes a minority four strides, which can be all the work of a short period. With this limit it is an eighth, times the
 * minority's share of the auditors.
 */
const STRIDES_IN_A_PERIOD = 32;

/** Combines the sheets of all voters into the work that each key is credited with. */
export class Credits {
  readonly #facts: Facts;
  /** By author, job and period. */
  readonly #rows = new Map<string, Row>();
  readonly #barred: ReadonlySet<Address>;
  readonly #auditors = new Map<Address, readonly Address[]>();
  readonly #owners: ReadonlyMap<Address, string | undefined>;
  readonly #unexposed: ReadonlySet<Address>;

  constructor(facts: Facts) {
    this.#facts = facts;
    const { chain, electorate, sheets, workers } = facts;
    for (const [author, { rows }] of sheets)
      for (const row of rows) this.#rows.set(`${author} ${row.job} ${row.period}`, row);
    this.#owners = new Map(workers.map(({ key, owner }) => [key, owner]));
    const isConvicted = (key: Address): boolean =>
      electorate.hasHonest(whoSays(facts, ({ convicted }) => convicted.some((one) => one.key === key)));
    const barred = chain.keys.filter(({ key, state, isJudged }) => state === 'Slashed' || isJudged || isConvicted(key));
    this.#barred = new Set(barred.map(({ key }) => key));
    // A charter has the addresses of other owners only, so their sheets are asked.
    const isUnexposed = (key: Address): boolean => {
      const others = [...sheets.keys()].filter((author) => this.#owners.get(author) !== this.#owners.get(key));
      const saying = others.filter((author) => sheets.get(author)?.unexposed.includes(key));
      return 2 * electorate.weightOf(saying) > electorate.weightOf(others);
    };
    this.#unexposed = new Set(workers.map(({ key }) => key).filter(isUnexposed));
  }

  /** The work of a period, by key. Keys without work or without a deposit are left out, and so are convicted ones. */
  of(job: CharterJob, period: number): ReadonlyMap<Address, number> {
    const credits = this.#payable().map((key) => {
      const tallies = this.#tallies(key, job, period);
      if (job.pay === 'gain') return [key, medianOf(tallies, 'claimed')] as const;
      const limited = tallies.map((tally) => ({
        ...tally,
        stride: Math.min(tally.stride ?? 0, tally.claimed / STRIDES_IN_A_PERIOD),
      }));
      return [key, creditOf(limited).credited] as const;
    });
    return new Map(credits.filter(([, work]) => work > 0));
  }

  /** The keys that held a bond and did nothing during the last periods, while others worked. */
  abandoned(job: CharterJob): readonly Address[] {
    const { chain, electorate, sheets } = this.#facts;
    const { period: last } = electorate;
    const watching = (key: Address, period: number): readonly Address[] =>
      [...sheets.keys()].filter((author) => this.#row(author, job, period)?.bonded.includes(key));
    let idle = chain.keys.map(({ key }) => key).filter((key) => this.#auditorsOf(key).length > 0);
    for (const period of periodsFrom(last - abandonPeriods(chain) + 1, last)) {
      idle = idle.filter((key) => electorate.isMajority(watching(key, period)));
      if (idle.length === 0) return [];
      const working = this.#working(job, period);
      idle =
        working.length === 0 ? [] : idle.filter((key) => !working.includes(key) && !this.#wasMerged(key, job, period));
    }
    return idle.sort();
  }

  /** Honest models stop gaining when training converges. So with `pay: gain` it is enough that they were merged. */
  #working(job: CharterJob, period: number): readonly Address[] {
    if (job.pay === 'audits') return [...this.of(job, period).keys()];
    return this.#payable().filter((key) => medianOf(this.#tallies(key, job, period), 'audited') > 0);
  }

  /** A buyer can pay for so few steps that the models of an honest key reach only some of the others. */
  #wasMerged(key: Address, job: CharterJob, period: number): boolean {
    if (job.pay !== 'gain' || this.#barred.has(key)) return false;
    return this.#tallies(key, job, period).some(({ audited }) => audited > 0);
  }

  #payable(): readonly Address[] {
    return this.#facts.chain.keys
      .filter(({ key, state }) => (state === 'Active' || state === 'Leaving') && !this.#barred.has(key))
      .map(({ key }) => key)
      .filter((key) => this.#owners.has(key));
  }

  #tallies(key: Address, job: CharterJob, period: number) {
    return this.#auditorsOf(key).map((auditor) => ({
      ...(this.#row(auditor, job, period)?.tallies.find((tally) => tally.key === key) ?? NO_TALLY),
      weight: this.#facts.electorate.weightOf([auditor]),
    }));
  }

  /** Voters without a sheet do not count. That is safe, because most of the weight of a quorum is honest. */
  #auditorsOf(key: Address): readonly Address[] {
    const { sheets, isPaired } = this.#facts;
    const owner = this.#owners.get(key);
    const audits = (auditor: Address): boolean => {
      if (auditor === key || this.#barred.has(auditor)) return false;
      if (!this.#owners.has(key)) return true;
      if (owner === undefined) return isPaired(auditor, key);
      return this.#owners.get(auditor) !== owner && !(this.#unexposed.has(auditor) && this.#unexposed.has(key));
    };
    const auditors = this.#auditors.get(key) ?? [...sheets.keys()].filter(audits);
    this.#auditors.set(key, auditors);
    return auditors;
  }

  #row(author: Address, { id }: CharterJob, period: number): Row | undefined {
    return this.#rows.get(`${author} ${id} ${period}`);
  }
}

const medianOf = <F extends string>(tallies: readonly Record<F | 'weight', number>[], field: F): number =>
  tallies.length === 0 ? 0 : Math.floor(median(tallies.map((one) => ({ value: one[field], weight: one.weight }))));
