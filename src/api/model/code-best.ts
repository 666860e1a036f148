/** By what the best version of a Model with code is chosen. */
import { z } from 'zod';
import { has, type Rule } from '../rules.ts';

export const codeBest = z.object({
  mode: z
    .enum(['min', 'max', 'last'])
    .describe('min or max: the version with the lowest or the highest value of metric. last: that of the last round.'),
  metric: z.string().min(1).max(64).optional().describe('A metric of the evaluation, by its name in the code.'),
});
export type CodeBest = z.output<typeof codeBest>;

const BEST = has('code.best');

export const codeBestRules: readonly Rule[] = [
  {
    cel: `!${BEST} || has(self.code.best.metric) == (self.code.best.mode != 'last')`,
    says: 'code.best needs a metric with the modes min and max, and none with last: correct it.',
    at: '.code.best',
  },
  {
    cel: `!${BEST} || self.code.best.mode != 'last' || !${has('learning.earlyStopping')}`,
    says: 'learning.earlyStopping needs a metric, which code.best with the mode last does not compare: remove one of them.',
    at: '.code.best',
  },
];

/** Ranks are compared as losses are, so lower is better. This is its own inverse. */
export const rankOf = (best: CodeBest | undefined, value: number): number => (best?.mode === 'max' ? -value : value);

/** The name of the figure by which members choose. */
export const rankedMetricOf = (spec: {
  readonly code?: { readonly best?: CodeBest | undefined } | undefined;
}): string => spec.code?.best?.metric ?? 'loss';

/** False if the user has named another metric. A gate compares losses, so it could then hold back a better version. */
export const isChosenByLoss = (best: CodeBest | undefined): boolean => (best?.metric ?? 'loss') === 'loss';

const SCORES =
  /^(acc|accuracy|accuracies|(au|roc)?(auc|roc|prc)|f1|dice|m?iou|r2|precision|recall|map|bleu|rouge\w?|reward|score|psnr|ssim)$/;
const ERRORS = /^(loss|err|error|neg|negative|minus)$/;

/** Whether more of a metric is better, as far as its name tells. For example, it is for `val_dice`, and not for `dice_loss`. */
export function isNameOfScore(name: string): boolean {
  const words = name
    .replace(/([a-z]{2})([A-Z])/g, '$1 $2')
    .toLowerCase()
    .split(/[^a-z0-9]+/);
  return words.some((word) => SCORES.test(word)) && !words.some((word) => ERRORS.test(word));
}
