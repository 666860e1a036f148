/** `learning.secureSum`: the owners of a joint network learn only the sum of their changes. See docs/reference/secure-sum.md. */
import { z } from 'zod';
import { has, isOn, type Rule, type Transition } from '../rules.ts';

const FIELD = 'learning.secureSum';
const SKIP_FIELD = 'learning.skipAbsentOwners';

/** Either of two owners could subtract its own change from the sum. */
export const MIN_SUMMED_OWNERS = 3;
/** So many harmful results in a row end a run. */
export const MAX_HARMFUL_ROUNDS = 3;

export const hasSecureSum = (spec: { readonly learning: { readonly secureSum?: boolean | undefined } }): boolean =>
  spec.learning.secureSum === true;

/** @param owners how many the agreement has; undefined outside a joint network @returns why a Model with the field cannot train there */
export function secureSumProblem(owners: number | undefined): string | undefined {
  if (owners === undefined)
    return `${FIELD} needs a joint network, since the validators of one owner trust each other: create the Model without it.`;
  return owners < MIN_SUMMED_OWNERS
    ? `${FIELD} needs at least ${MIN_SUMMED_OWNERS} owners, since each of two could subtract its own change from the sum: add an owner, or agree on a Model without it.`
    : undefined;
}

export const skipsAbsentOwners = (spec: {
  readonly learning: { readonly skipAbsentOwners?: boolean | undefined };
}): boolean => spec.learning.skipAbsentOwners === true;

/** So many owners go on with `learning.skipAbsentOwners`. Any two such sets share more than a third of all. */
export const leastOwnersOf = (owners: number): number => Math.floor((2 * owners) / 3) + 1;

/** Why so many owners cannot have `learning.skipAbsentOwners`. */
export const skippingProblem = (owners: number): string | undefined =>
  owners > MIN_SUMMED_OWNERS
    ? undefined
    : `${SKIP_FIELD} needs at least ${MIN_SUMMED_OWNERS + 1} owners, since ${MIN_SUMMED_OWNERS} must remain in each sum: add an owner, or agree on the Model without it.`;

export const secureSumRules: readonly Rule[] = [
  {
    cel: `!${isOn(FIELD)} || !${has('learning.commonRounds.maxShare')}`,
    says: `learning.commonRounds.maxShare cannot be used with ${FIELD}, which hides the share of each owner: remove it. For equal shares, set learning.weighByRows: false.`,
    at: '.learning.commonRounds.maxShare',
  },
  {
    cel: `!${isOn(SKIP_FIELD)} || ${isOn(FIELD)}`,
    says: `${SKIP_FIELD} needs ${FIELD}, since other common rounds go on with a quorum anyway: remove it.`,
    at: `.${SKIP_FIELD}`,
  },
  {
    cel: `!${isOn(SKIP_FIELD)} || ${has('learning.privacy')}`,
    says: `${SKIP_FIELD} needs learning.privacy, since sums with and without an owner show its change: set that, or remove it.`,
    at: `.${SKIP_FIELD}`,
  },
];

/** Plain rounds from the same weights would show what the sums have hidden. */
export const secureSumTransition: Transition = {
  cel: `${isOn(FIELD)} == ${isOn(FIELD, 'oldSelf')}`,
  says: `${FIELD} cannot be switched on or off once the Model exists: create a new Model.`,
  at: `.${FIELD}`,
};

/**
 * The metrics that are means over rows, so that sums give them for several sites together. AUC, F1, balanced accuracy and R² are not, and
 * each site weighs the rows of a loss in its own way.
 */
export const SUMMED_METRICS = {
  // Figures with three digits still determine the count among up to 1000 rows.
  accuracy: { sum: (value: number, rows: number) => Math.round(value * rows), ofMean: (mean: number) => mean },
  mae: { sum: (value: number, rows: number) => value * rows, ofMean: (mean: number) => mean },
  rmse: { sum: (value: number, rows: number) => value * value * rows, ofMean: Math.sqrt },
} as const;
export type SummedMetric = keyof typeof SUMMED_METRICS;

const figure = z.string().max(32).optional();
const summedMetrics = z.object({
  accuracy: figure.describe('Correct rows over all rows.'),
  mae: figure.describe('Mean absolute error.'),
  rmse: figure.describe('Root of the mean squared error.'),
});

export const TestedTogether = z.object({
  rows: z.int().min(0).describe('Number of test rows of all owners.'),
  metrics: summedMetrics.describe('Of the best weights, as decimal text.'),
  alone: summedMetrics
    .optional()
    .describe("Of each owner's own model on its own rows. Present if all have learning.baseline."),
});
export type TestedTogether = z.output<typeof TestedTogether>;
