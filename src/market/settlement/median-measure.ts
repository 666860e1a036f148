import { creditOf } from '../../network/audit/index.ts';
import type { CharterJob } from '../../network/membership/index.ts';
import { median } from '../../network/trust/index.ts';
import type { Address } from '../chain/index.ts';
import type { Credited, Measure } from './measure.ts';
import { sumOf } from './shares.ts';
import { STRIDES_IN_A_PERIOD } from './support.ts';
import type { Witnessed, Witnesses } from './witnesses.ts';

/** Version 1 of the rules of pay. Its figures must stay those of release 0.3.0, whose voters refuse any others. */
export class MedianMeasure implements Measure {
  readonly #witnesses: Witnesses;

  constructor(witnesses: Witnesses) {
    this.#witnesses = witnesses;
  }

  credited(job: CharterJob, period: number): Credited {
    const parts = this.#figures(job, period, job.pay === 'audits' ? stepsIn : medianOf('claimed'));
    return { work: sumOf(parts.values()), parts: () => parts };
  }

  working(job: CharterJob, period: number): readonly Address[] {
    return [...this.#figures(job, period, job.pay === 'audits' ? stepsIn : medianOf('audited')).keys()];
  }

  #figures(job: CharterJob, period: number, combine: Combine): ReadonlyMap<Address, number> {
    const figures = this.#witnesses.payable.map(
      (key) => [key, combine(this.#witnesses.testimony(key, { job, period, list: 'tallies' }).tallies)] as const,
    );
    return new Map(figures.filter(([, figure]) => figure > 0));
  }
}

type Combine = (tallies: readonly Witnessed[]) => number;

const stepsIn: Combine = (tallies) =>
  creditOf(tallies.map((one) => ({ ...one, stride: Math.min(one.stride ?? 0, one.claimed / STRIDES_IN_A_PERIOD) })))
    .credited;

const medianOf =
  (field: 'claimed' | 'audited'): Combine =>
  (tallies) =>
    tallies.length === 0 ? 0 : Math.floor(median(tallies.map((one) => ({ value: one[field], weight: one.weight }))));
