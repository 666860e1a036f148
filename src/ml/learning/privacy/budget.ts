import { BUDGET_FIELDS, type Privacy } from '../../../api/index.ts';
import { dropOldest } from '../../../lib/base/index.ts';
import { costOf, epsilonOfRuns, type Mechanism, noiseMultiplierFor } from './accountant.ts';

/** More than the models of a network. */
const MAX_CACHED = 1024;

/** What follows from `learning.privacy`. It is equal on all validators and in the operator. */
export interface PrivacyBudget {
  readonly noiseMultiplier: number;
  /** Epsilon after this number of steps. */
  epsilonAfter(steps: number): number;
}

/** Finding the noise takes up to some tenths of a second. */
const cache = new Map<string, PrivacyBudget>();

/** Identifies a budget. Steps count only in the budget that they were taken under. */
export const termsOf = (privacy: Privacy): string => BUDGET_FIELDS.map((field) => privacy[field]).join(' ');

export function budgetOf(privacy: Privacy): PrivacyBudget {
  const known = cache.get(termsOf(privacy));
  if (known !== undefined) return known;
  const sampling = { samplingRate: Number(privacy.samplingRate), delta: Number(privacy.delta) };
  const noiseMultiplier = noiseMultiplierFor({ epsilon: Number(privacy.epsilon), steps: privacy.steps }, sampling);
  const epsilonAfter = (steps: number) => composedEpsilon([{ ...sampling, noiseMultiplier, steps }], sampling.delta);
  const budget = { noiseMultiplier, epsilonAfter };
  cache.set(termsOf(privacy), budget);
  dropOldest(cache, MAX_CACHED);
  return budget;
}

/** The noise of the count of rows, as a multiple of the budget's. It leaves the gradients with 1 % more than that. */
const COUNT_NOISE = 7;

/**
 * Divides the noise of a step between the sum of the gradients, as a multiple of `clip`, and the count of its rows. Since
 * 1 / noiseMultiplier² + 1 / countNoise² is 1 / the budget's multiplier², both together cost what the accountant has counted.
 */
export function noiseOf(privacy: Privacy): { readonly noiseMultiplier: number; readonly countNoise: number } {
  const { noiseMultiplier } = budgetOf(privacy);
  return {
    noiseMultiplier: noiseMultiplier / Math.sqrt(1 - 1 / COUNT_NOISE ** 2),
    countNoise: COUNT_NOISE * noiseMultiplier,
  };
}

const costs = new Map<string, readonly number[]>();

/** Epsilon of several runs of DP-SGD on the same rows. It is less than the sum of theirs. */
export function composedEpsilon(
  runs: readonly (Omit<Mechanism, 'delta'> & { readonly steps: number })[],
  delta: number,
): number {
  const withCosts = runs.map((run) => {
    const key = `${run.samplingRate} ${run.noiseMultiplier}`;
    const cost = costs.get(key) ?? costOf(run);
    dropOldest(costs.set(key, cost), MAX_CACHED);
    return { cost, steps: run.steps };
  });
  return epsilonOfRuns(withCosts, delta);
}
