import type { CharterJob } from '../../network/membership/index.ts';
import type { Address } from '../chain/index.ts';
import { Electorate } from './electorate.ts';
import type { Facts } from './facts.ts';
import type { Credited, Measure } from './measure.ts';
import { type Efforts, fairParts, levelledParts, SURPLUS, sumOf } from './shares.ts';
import { creditedSteps, figureOf, reachedByThird, supportedSteps } from './support.ts';
import type { Column, Witnesses } from './witnesses.ts';

/** An auditor was attentive if it has seen this much of the steps of most others. */
const ATTENTION = 15 / 16;

type ByKey = readonly (readonly [Address, number])[];

/** Version 2 of the rules of pay: see docs/market/pay.md. */
export class SupportMeasure implements Measure {
  readonly #facts: Facts;
  readonly #witnesses: Witnesses;

  constructor(facts: Facts, witnesses: Witnesses) {
    this.#facts = facts;
    this.#witnesses = witnesses;
  }

  credited(job: CharterJob, period: number): Credited {
    const weights = this.#weightsIn(period);
    const { credited, supported } = this.#steps(stepsColumn(job, period));
    const steps = effortsOf(credited, weights);
    if (job.pay === 'audits') {
      const done = totalOf(steps);
      // A surplus costs the buyer nothing and lowers the price. A minority must not remove it by doubts, or add much to it.
      const offered = Math.min(totalOf(effortsOf(supported, weights)), SURPLUS * job.work);
      return {
        work: done < job.work ? done : Math.round(offered),
        parts: (funded) => fairParts(steps, funded * Math.min(done, job.work)),
      };
    }
    const isAudited = weights.hasHonest(steps.keys());
    const efforts = isAudited ? steps : effortsOf(this.#merges(job, period, 'claimed'), weights);
    const parts = levelledParts(efforts, weights.total);
    return { work: parts.size === 0 ? 0 : this.#gain(job, period), parts: () => parts };
  }

  working(job: CharterJob, period: number): readonly Address[] {
    const column = stepsColumn(job, period);
    const merged = new Map(job.pay === 'gain' ? this.#merges(job, period, 'audited') : []);
    return this.#witnesses.payable.filter(
      (key) => (merged.get(key) ?? 0) > 0 || supportedSteps(this.#witnesses.testimony(key, column)) > 0,
    );
  }

  /** The deposits at the start of a period, or of the next one for which the charter has them. */
  #weightsIn(period: number): Electorate {
    const { chain, electorate } = this.#facts;
    const snapshot = chain.snapshots.find((one) => one.period >= period && one.period < electorate.period);
    return snapshot === undefined ? electorate : new Electorate(snapshot);
  }

  #steps(column: Column): Record<'supported' | 'credited', ByKey> {
    const testimonies = this.#witnesses.payable.map((key) => ({ key, ...this.#witnesses.testimony(key, column) }));
    /** By auditor: the weight of the working keys whose steps it has seen, less that of the others. */
    const attention = new Map<Address, number>();
    const supported: [Address, number][] = [];
    for (const testimony of testimonies) {
      const steps = supportedSteps(testimony);
      supported.push([testimony.key, steps]);
      const weight = steps > 0 ? this.#facts.electorate.weightOf([testimony.key]) : 0;
      for (const { auditor, claimed } of testimony.tallies)
        attention.set(auditor, (attention.get(auditor) ?? 0) + (claimed >= ATTENTION * steps ? weight : -weight));
    }
    const credited: ByKey = testimonies.map((testimony) => {
      const attentive = testimony.tallies.filter(({ auditor }) => (attention.get(auditor) ?? 0) > 0);
      return [testimony.key, creditedSteps(testimony, attentive)];
    });
    return { supported, credited };
  }

  /** The gain of each key's models, or how many were merged. */
  #merges(job: CharterJob, period: number, field: 'claimed' | 'audited'): ByKey {
    return this.#witnesses.payable.map((key) => {
      const { tallies, total } = this.#witnesses.testimony(key, { job, period, list: 'tallies' });
      const figures = tallies.map((tally) => ({ value: tally[field], weight: tally.weight }));
      return [key, figureOf(figures, total)];
    });
  }

  /** The fall of the loss that over a third has measured. Whose model came first differs from voter to voter, but the sum hardly does. */
  #gain(job: CharterJob, period: number): number {
    const { electorate } = this.#facts;
    const sums = new Map<Address, number>();
    for (const key of this.#witnesses.payable)
      for (const { auditor, claimed } of this.#witnesses.testimony(key, { job, period, list: 'tallies' }).tallies)
        sums.set(auditor, (sums.get(auditor) ?? 0) + claimed);
    const figures = [...sums].map(([auditor, value]) => ({ value, weight: electorate.weightOf([auditor]) }));
    const { total } = electorate;
    // As with steps, nobody sets the figure alone.
    const limited = figures.map(({ value, weight }) => ({ value, weight: Math.min(weight, total / 3) }));
    return reachedByThird(limited, total) ?? 0;
  }
}

const stepsColumn = (job: CharterJob, period: number): Column => ({
  job,
  period,
  list: job.pay === 'gain' ? 'steps' : 'tallies',
});

const totalOf = (efforts: Efforts): number => sumOf([...efforts.values()].map(({ value }) => value));

/** A key without weight has nothing at stake, or soon will not. It earns nothing. */
function effortsOf(work: ByKey, weights: Electorate): Efforts {
  const all = work.map(([key, value]) => [key, { value, weight: weights.weightOf([key]) }] as const);
  return new Map(all.filter(([, { value, weight }]) => value > 0 && weight > 0));
}
