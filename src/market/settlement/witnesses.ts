import { NO_TALLY, type Tally } from '../../network/audit/index.ts';
import type { CharterJob } from '../../network/membership/index.ts';
import type { Address } from '../chain/index.ts';
import { type Facts, whoSays } from './facts.ts';
import type { Row } from './sheet.ts';
import type { Testimony } from './support.ts';

/** A list of tallies in the rows of all sheets. */
export interface Column {
  readonly job: CharterJob;
  readonly period: number;
  readonly list: 'tallies' | 'steps';
}

export type Witnessed = Tally & { readonly auditor: Address; readonly weight: number };

/** Whose sheet counts for which key, and what it says. */
export class Witnesses {
  /** The validators with a deposit that are not barred. */
  readonly payable: readonly Address[];
  /** Slashed and convicted keys. */
  readonly barred: ReadonlySet<Address>;
  readonly #facts: Facts;
  /** By author, job and period. */
  readonly #rows = new Map<string, Row>();
  readonly #auditors = new Map<Address, readonly Address[]>();
  readonly #owners: ReadonlyMap<Address, string | undefined>;
  readonly #unexposed: ReadonlySet<Address>;

  constructor(facts: Facts) {
    this.#facts = facts;
    const { chain, electorate, sheets, workers, rules } = facts;
    for (const [author, { rows }] of sheets)
      for (const row of rows) this.#rows.set(`${author} ${row.job} ${row.period}`, row);
    this.#owners = new Map(workers.map(({ key, owner }) => [key, owner]));
    const isConvicted = (key: Address): boolean =>
      electorate.hasHonest(whoSays(facts, ({ convicted }) => convicted.some((one) => one.key === key)));
    const barred = chain.keys.filter(({ key, state, isJudged }) => state === 'Slashed' || isJudged || isConvicted(key));
    this.barred = new Set(barred.map(({ key }) => key));
    this.payable = chain.keys
      .filter(({ state }) => state === 'Active' || state === 'Leaving')
      .map(({ key }) => key)
      .filter((key) => this.#owners.has(key) && !this.barred.has(key));
    // A charter has the addresses of other owners only, so their sheets are asked.
    const isUnexposed = (key: Address): boolean => {
      const others = [...sheets.keys()].filter((author) => this.#owners.get(author) !== this.#owners.get(key));
      const saying = others.filter((author) => sheets.get(author)?.unexposed.includes(key));
      // While sheets are missing, liars can be most of the others, and would so get rid of the honest auditors.
      const isCredible = rules === 1 || electorate.hasHonest(saying) || saying.length === others.length;
      return isCredible && 2 * electorate.weightOf(saying) > electorate.weightOf(others);
    };
    this.#unexposed = new Set(workers.map(({ key }) => key).filter(isUnexposed));
  }

  row(author: Address, { id }: CharterJob, period: number): Row | undefined {
    return this.#rows.get(`${author} ${id} ${period}`);
  }

  /** Those that have sent a sheet and are not barred. */
  auditorsOf(key: Address): readonly Address[] {
    return this.#allAuditorsOf(key).filter((one) => this.#facts.sheets.has(one) && !this.barred.has(one));
  }

  testimony(key: Address, column: Column): Omit<Testimony, 'tallies'> & { readonly tallies: readonly Witnessed[] } {
    const { electorate, sheets } = this.#facts;
    const { job, period, list } = column;
    const tallyOf = (author: Address) => this.row(author, job, period)?.[list]?.find((tally) => tally.key === key);
    const tallies = this.auditorsOf(key).map((auditor) => ({
      ...(tallyOf(auditor) ?? NO_TALLY),
      auditor,
      weight: electorate.weightOf([auditor]),
    }));
    const owner = this.#owners.get(key);
    const seats = owner === undefined ? [key] : electorate.keys.filter((one) => this.#owners.get(one) === owner);
    const weight = electorate.weightOf(seats);
    const sheet = sheets.get(key);
    // Release 0.3.0 lists no own steps, and a seat lists none for the other seats of its owner. They agree with any figure.
    const isSilent = sheet === undefined ? seats.some((one) => sheets.has(one)) : sheet.rules === undefined;
    const value = tallyOf(key)?.claimed ?? (isSilent ? Number.MAX_SAFE_INTEGER : 0);
    const total = weight + electorate.weightOf(this.#allAuditorsOf(key)) + electorate.vacant;
    return { tallies, own: { value, weight }, total };
  }

  #allAuditorsOf(key: Address): readonly Address[] {
    const { electorate, isPaired } = this.#facts;
    const owner = this.#owners.get(key);
    const audits = (auditor: Address): boolean => {
      if (auditor === key) return false;
      if (!this.#owners.has(key)) return true;
      if (owner === undefined) return isPaired(auditor, key);
      return this.#owners.get(auditor) !== owner && !(this.#unexposed.has(auditor) && this.#unexposed.has(key));
    };
    const auditors = this.#auditors.get(key) ?? electorate.keys.filter(audits);
    this.#auditors.set(key, auditors);
    return auditors;
  }
}
