/** The gate before a worse model: its spec, and the comparison that it makes. Pure. See ADR 97. */
import { z } from 'zod';
import { fraction } from '../quantity.ts';
import { has, integer, type Rule } from '../rules.ts';
import { IS_TRAINED } from './data.ts';
import { isHigherBetter, METRIC_NAMES, type MetricName, type Metrics } from './metrics.ts';

const DEFAULT_MIN_LEAD = '0.5';

/** A lead in the usual metric of a task counts from this share. A smaller one is mostly noise, and the loss is compared instead. */
const CLEAR_LEAD = 0.1;

/** What a version must show to answer after a change of data or spec. */
export const gate = z.object({
  promotion: z
    .enum(['Automatic', 'Manual'])
    .optional()
    .describe(
      'Automatic (default): the new version answers as soon as it keeps minLead. Manual: it waits for murmur promote after every change.',
    ),
  minLead: fraction('serving.gate.minLead', DEFAULT_MIN_LEAD)
    .optional()
    .describe(
      "Share of the served version's lead over the trivial baseline that a new version must keep, as decimal text. Default: 0.5.",
    ),
  promoted: integer(1, Number.MAX_SAFE_INTEGER)
    .optional()
    .describe(
      'Number of a held-back version that may answer anyway, as may the better ones from the same data and spec. murmur promote sets it.',
    ),
});
export type Gate = z.output<typeof gate>;

const IS_GATED = `(${has('serving.gate')} && (!has(self.serving.gate.enabled) || self.serving.gate.enabled))`;

/** Rules of a Model's spec about its gate. */
export const gateRules: readonly Rule[] = [
  {
    cel: `!${IS_GATED} || !has(self.serving.version) || self.serving.version != 'latest'`,
    says: 'serving.gate cannot be used with serving.version latest, since the weights in training pass no gate: remove one of them.',
    at: '.serving.gate',
  },
  {
    cel: `!${has('serving.gate')} || ${IS_TRAINED}`,
    says: 'serving.gate needs data, since a Model without data has only one version: remove it.',
    at: '.serving.gate',
  },
];

/** How a version does on the test rows, and how the trivial baseline does on the same rows. */
export interface Score {
  readonly metrics: Metrics;
  readonly baseline: Metrics;
}

/** How far a version was ahead of the trivial baseline, on the test rows of the data that it was trained on. */
export const Lead = z.object({ metric: z.enum(METRIC_NAMES), value: z.number(), baseline: z.number() });
export type Lead = z.output<typeof Lead>;

/** A new version beside the served one, in the metric of the served version's lead. */
export const Comparison = z.object({
  served: Lead,
  value: z.number(),
  baseline: z.number(),
  /** The value from which the new version passes. */
  needed: z.number(),
});
export type Comparison = z.output<typeof Comparison>;

const perfectValueOf = (metric: MetricName): number => (isHigherBetter(metric) ? 1 : 0);

/** The share of the way from the baseline to a perfect model. Unlike a difference, it can be compared between data sets. */
export function leadShareOf({ metric, value, baseline }: Lead): number {
  const way = perfectValueOf(metric) - baseline;
  return way === 0 ? 0 : (value - baseline) / way;
}

function leadIn(metric: MetricName, score: Score): Lead | undefined {
  const [value, baseline] = [score.metrics[metric], score.baseline[metric]];
  return value === undefined || baseline === undefined ? undefined : { metric, value, baseline };
}

/** For code without a loss. */
const anyLeadIn = (score: Score): Lead | undefined => METRIC_NAMES.flatMap((name) => leadIn(name, score) ?? [])[0];

/**
 * The lead that later versions are compared with: in balanced accuracy for classes, in R² for quantities, and otherwise in the loss.
 * Plain accuracy would not do, since the baseline is nearly perfect in it when one class is rare.
 */
export function leadOf(score: Score): Lead | undefined {
  const usual = leadIn('balancedAccuracy', score) ?? leadIn('r2', score);
  return usual !== undefined && leadShareOf(usual) >= CLEAR_LEAD ? usual : (leadIn('loss', score) ?? anyLeadIn(score));
}

/**
 * Compares a new version with the served one, each on its own test rows. For example, if the served version had a balanced accuracy of
 * 0.86 where the baseline has 0.5, a new version needs 0.68.
 * @returns undefined if the new version lacks the metric
 */
export function compareLeads(served: Lead, score: Score, { minLead = DEFAULT_MIN_LEAD }: Gate): Comparison | undefined {
  const lead = leadIn(served.metric, score);
  if (lead === undefined) return undefined;
  const { value, baseline } = lead;
  // A served version that was behind the baseline has no lead to lose, so a new one must only not be further behind.
  const share = Math.min(leadShareOf(served), leadShareOf(served) * Number(minLead));
  return { served, value, baseline, needed: baseline + share * (perfectValueOf(served.metric) - baseline) };
}

export const isGoodEnough = ({ served, value, needed }: Comparison): boolean =>
  isHigherBetter(served.metric) ? value >= needed : value <= needed;

/** How far below the baseline a version must be at least, as a share of the baseline, to show reversed labels. Less can be noise. */
const MIN_REVERSAL = 0.2;

/**
 * Reversed labels are learned as well as the right ones, so only the served version can show them: it does clearly worse than guessing.
 * For example, a version that had 0.86 where guessing has 0.5 has 0.14 on reversed labels. The limit for it is 0.32.
 * @param now the served version on the present test rows
 * @returns its figures there, if they show that
 */
export function reversalOf(served: Lead, now: Score): Lead | undefined {
  const lead = canBeReversed(served) ? leadIn(served.metric, now) : undefined;
  const share = Math.max(MIN_REVERSAL, leadShareOf(served) / 2);
  return lead !== undefined && lead.value <= lead.baseline * (1 - share) ? lead : undefined;
}

/** A quantity can be far off after an ordinary drift too, which is just when the new version is needed. */
export const canBeReversed = (served: Lead | undefined): served is Lead => served?.metric === 'balancedAccuracy';
