/** Tells whether a fleet is getting closer to what `up` waits for. */
import { isHigherBetter } from '../../api/index.ts';
import type { FleetState } from '../fleet/state.ts';

/** A metric must beat its best value by this share. Otherwise noise would count as progress for ever. */
const MIN_GAIN = 0.002;

/** Progress is a new best value of a download or a metric, or a new step in loading data or in updating a fleet. What is repeated does not count. */
export class ProgressWatch {
  readonly #best = new Map<string, number>();
  #hasLooked = false;

  /** Whether this state is ahead of all earlier ones. @param models those that are waited for */
  advances(state: FleetState, models: readonly string[]): boolean {
    const gains: boolean[] = [];
    for (const { name, pretrained, metrics, mainMetric, converged } of state.models) {
      if (!models.includes(name) || converged) continue;
      const { download } = pretrained ?? {};
      if (download !== undefined) gains.push(this.#beats(`${name} ${download.source}`, download.bytes, 0));
      for (const metric of new Set([mainMetric, 'loss'] as const)) {
        const value = metrics[metric];
        if (value === undefined) continue;
        gains.push(this.#beats(`${name} ${metric}`, isHigherBetter(metric) ? value : -value, MIN_GAIN));
      }
    }
    for (const { name, loading } of state.validators)
      if (loading !== undefined) gains.push(this.#beats(`${name} is ${loading}`, 0, 0));
    for (const { name, updatedReplicas } of state.fleets)
      gains.push(this.#beats(`${name} has ${updatedReplicas} updated`, 0, 0));
    const hadLooked = this.#hasLooked;
    this.#hasLooked = true;
    return hadLooked && gains.includes(true);
  }

  #beats(key: string, value: number, gain: number): boolean {
    const best = this.#best.get(key);
    if (best !== undefined && value <= best + gain * Math.abs(best)) return false;
    this.#best.set(key, value);
    return true;
  }
}
