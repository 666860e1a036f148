import type { CharterJob } from '../../network/membership/index.ts';
import type { Address } from '../chain/index.ts';
import type { Facts } from './facts.ts';
import type { Credited, Measure } from './measure.ts';
import { MedianMeasure } from './median-measure.ts';
import { abandonPeriods, periodsFrom } from './periods.ts';
import { SupportMeasure } from './support-measure.ts';
import { Witnesses } from './witnesses.ts';

/** Combines the sheets of all voters into the work that each key is credited with, by the rules that are in force. */
export class Credits {
  readonly #facts: Facts;
  readonly #witnesses: Witnesses;
  readonly #measure: Measure;

  constructor(facts: Facts) {
    this.#facts = facts;
    this.#witnesses = new Witnesses(facts);
    this.#measure = facts.rules === 1 ? new MedianMeasure(this.#witnesses) : new SupportMeasure(facts, this.#witnesses);
  }

  of(job: CharterJob, period: number): Credited {
    return this.#measure.credited(job, period);
  }

  /** The keys that held a bond and did nothing during the last periods, while others worked. */
  abandoned(job: CharterJob): readonly Address[] {
    const { chain, electorate, sheets, rules } = this.#facts;
    const { period: last } = electorate;
    const watching = (key: Address, period: number): readonly Address[] =>
      [...sheets.keys()].filter((author) => this.#witnesses.row(author, job, period)?.bonded.includes(key));
    let idle = chain.keys.map(({ key }) => key).filter((key) => this.#witnesses.auditorsOf(key).length > 0);
    for (const period of periodsFrom(last - abandonPeriods(chain) + 1, last)) {
      idle = idle.filter((key) => electorate.isMajority(watching(key, period)));
      if (idle.length === 0) return [];
      const working = this.#measure.working(job, period);
      // A minority that goes on while the others rest, as when the budget is used up, must not cost them their bonds.
      if (rules === 1 ? working.length === 0 : !electorate.hasHonest(working)) return [];
      idle = idle.filter((key) => !working.includes(key) && !this.#wasMerged(key, job, period));
    }
    return idle.sort();
  }

  /** A buyer can pay for so few steps that the models of an honest key reach only some of the others. */
  #wasMerged(key: Address, job: CharterJob, period: number): boolean {
    if (job.pay !== 'gain' || this.#witnesses.barred.has(key)) return false;
    return this.#witnesses.testimony(key, { job, period, list: 'tallies' }).tallies.some(({ audited }) => audited > 0);
  }
}
