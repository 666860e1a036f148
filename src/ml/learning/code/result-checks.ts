/** What a user should know about the result of a run, by the figures of this site. Pure. */
import { type CodeBest, rankedMetricOf, rankOf } from '../../../api/index.ts';
import type { Printed } from '../code-types.ts';

/** Random augmentations move a metric a little. A change by this share of what was learned is more than that. */
const NOISE = 0.2;

export interface RanksOfResult {
  readonly best: CodeBest | undefined;
  readonly hasFirstWeights: boolean;
  /** Of the first weights, of the result in its round, and of the result now. Lower is better. */
  readonly first: number | undefined;
  readonly inItsRound: number | undefined;
  readonly now: number | undefined;
}

interface Figures {
  readonly loss: number;
  readonly rank: number | undefined;
}

/** What the code is to reproduce with the pulled file. Undefined if the result has no such figure. */
export function printedOf(best: CodeBest | undefined, result: Figures, first: Figures): Printed | undefined {
  const figureOf = ({ loss, rank }: Figures): number | undefined => {
    const figure = best?.metric === undefined ? loss : rank && rankOf(best, rank);
    return Number.isNaN(figure) ? undefined : figure;
  };
  const figure = figureOf(result);
  return figure === undefined ? undefined : { metric: best?.metric ?? 'loss', result: figure, first: figureOf(first) };
}

export function warningsOfResult({
  best,
  hasFirstWeights,
  first,
  inItsRound: then,
  now,
}: RanksOfResult): readonly string[] {
  if (hasFirstWeights)
    return [
      'The result has the first weights, so nothing was learned. Check the learning rate, and the metric that chooses it.',
    ];
  if (first === undefined || then === undefined) return [];
  const metric = rankedMetricOf({ code: { best } });
  const shown = (rank: number): string => String(Number(rankOf(best, rank).toPrecision(3)));
  const warnings: string[] = [];
  if (then >= first)
    warnings.push(
      `The result is no better here than the first weights: its ${metric} is ${shown(then)}, and theirs ${shown(first)}. ` +
        `The rows here may differ from those of other sites, or the learning rate may not fit. If ${best?.mode === 'max' ? 'less' : 'more'} of that is better, say so with --best ${best?.mode === 'max' ? 'min' : 'max'}:METRIC.`,
    );
  if (now !== undefined && Math.abs(now - then) > NOISE * Math.max(Math.abs(first - then), 0.1 * Math.abs(then)))
    warnings.push(
      `The ${metric} of the result was ${shown(then)} in its round, and is ${shown(now)} now, so the pulled file alone gives neither. ` +
        'The evaluation depends on something else that changes, such as a tensor outside the model, or on chance.',
    );
  return warnings;
}
