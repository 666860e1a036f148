import { z } from 'zod';
import { label } from '../metadata.ts';
import { decimal, positiveDecimal } from '../quantity.ts';
import { integer, type Rule, type Transition, withRules } from '../rules.ts';
import { hasSource } from './data.ts';

/** A decimal number from `min` to `max`. Texts that are no numbers get only the message of `decimal`. */
const between = (field: string, example: string, min: string, max: string) =>
  withRules(decimal(`learning.privacy.${field}`, example), [
    {
      cel: `!self.matches(r'^[0-9]+([.][0-9]+)?$') || (double(self) >= double('${min}') && double(self) <= double('${max}'))`,
      says: `learning.privacy.${field} must be from "${min}" to "${max}" such as "${example}".`,
    },
  ]);

/** Differential privacy by DP-SGD (Abadi et al. 2016). The noise follows from these fields alone, and not from the data. */
export const privacy = z.object({
  epsilon: between('epsilon', '3', '0.1', '100').describe(
    'The privacy budget, as decimal text. Less means more privacy and more noise. Usual values are "1" to "8".',
  ),
  delta: between('delta', '0.00001', '0.000000000001', '0.01')
    .default('0.00001')
    .describe('Probability that the bound of epsilon fails, as decimal text. Keep it well below 1 / number of rows.'),
  clip: positiveDecimal('learning.privacy.clip', '1')
    .default('1')
    .describe('Maximum norm of the gradient of one row, as decimal text. The noise grows with it.'),
  steps: integer(1, 1_000_000)
    .default(1000)
    .describe('Training steps that the budget is spread over, for all validators of this cluster together.'),
  samplingRate: between('samplingRate', '0.02', '0.00001', '1')
    .default('0.02')
    .describe('Probability that a row takes part in a step, as decimal text. It replaces learning.batchSize.'),
  totalEpsilon: between('totalEpsilon', '5', '0.1', '1000')
    .optional()
    .describe(
      'What the rows may spend in all private Models of the namespace, also in deleted ones. Default: epsilon.',
    ),
  otherRows: label('learning.privacy.otherRows')
    .optional()
    .describe(
      'Declares that the rows are about other people than those of all earlier Models, except for Models with the same value.',
    ),
});
export type Privacy = z.output<typeof privacy>;

/** The fields that the noise is computed from. Steps that were taken with other values cannot be counted. */
export const BUDGET_FIELDS = ['epsilon', 'delta', 'steps', 'samplingRate'] as const;

export const privacyStatus = z.object({
  spentEpsilon: z.string().max(32).describe('Epsilon of the spent steps, at learning.privacy.delta.'),
  spentSteps: z.int().min(0).describe('Steps that were leased to validators, whether they have taken them or not.'),
  spentByRows: z
    .string()
    .max(32)
    .optional()
    .describe('Epsilon that the rows have spent in all Models of the namespace, also in deleted ones.'),
  lostSteps: z.int().min(0).optional().describe('Spent steps that validators know they have lost in restarts.'),
  noiseMultiplier: z.string().max(32).describe('Standard deviation of the noise, as a multiple of clip.'),
  declaredByCode: z
    .boolean()
    .optional()
    .describe('true: the code declares this epsilon. Validators count its steps, and cannot check its noise.'),
});

/**
 * Whether the model learns probabilities of classes with DP-SGD. Clipping weakens the rows that it gets wrong, so it grows too sure: its
 * loss rises long before its accuracy stops improving. See ADR 65.
 */
export const isOverconfident = (spec: {
  readonly task?: string | undefined;
  readonly code?: object | undefined;
  readonly architecture: { readonly preset?: string | undefined };
  readonly learning: { readonly privacy?: object | undefined };
}): boolean =>
  spec.learning.privacy !== undefined &&
  spec.code === undefined &&
  (spec.task ?? 'classification') === 'classification' &&
  spec.architecture.preset !== 'pegasos';

const isPrivate = (of: string): string => `(has(${of}.learning) && has(${of}.learning.privacy))`;

/** Refuses a spec with privacy for which the condition is true. */
const refuse = (at: string, cel: string, says: string): Rule => ({
  cel: `!${isPrivate('self')} || !(${cel})`,
  says,
  at,
});

/** Why a layer cannot be trained with DP-SGD. */
export const BATCH_NORMALIZATION_REFUSED =
  'BatchNormalization cannot be used with learning.privacy, since it mixes the rows of a batch: use LayerNormalization.';

/** Refuses what would break the guarantee of `learning.privacy`, or would have no effect with it. */
export const privacyRules: readonly Rule[] = [
  refuse(
    '.learning.privacy',
    `!has(self.code) && (!has(self.data) || !has(self.data.partition) || self.data.partition != 'own')`,
    'learning.privacy needs data.partition: own, since the rows of data.source are public: set it, and give validators ' +
      'the private rows in spec.data.',
  ),
  refuse(
    '.data.source',
    `!has(self.code) && has(self.data) && !${hasSource('self.data')}`,
    'data.probe: own cannot be used with learning.privacy, since merges, votes and metrics would reveal those rows: set ' +
      'data.source to public rows.',
  ),
  refuse(
    '.learning.weighByRows',
    'has(self.code) && has(self.learning.weighByRows) && self.learning.weighByRows',
    'learning.weighByRows cannot be used with learning.privacy, which hides the number of rows: remove it.',
  ),
  refuse(
    '.learning.baseline',
    'has(self.learning.baseline) && self.learning.baseline',
    'learning.baseline cannot be used with learning.privacy, since its metrics come from training without noise: remove it.',
  ),
  refuse(
    '.data.users',
    'has(self.data) && has(self.data.users)',
    'data.users cannot be used with learning.privacy, since users train without noise: remove it.',
  ),
  refuse(
    '.architecture',
    `has(self.architecture) && ((has(self.architecture.layers) && self.architecture.layers.exists(l, l.class_name == 'BatchNormalization')) || ` +
      `(has(self.architecture.keras) && self.architecture.keras.contains('"BatchNormalization"')))`,
    BATCH_NORMALIZATION_REFUSED,
  ),
  refuse(
    '.learning.strategy',
    `has(self.learning.strategy) && self.learning.strategy != 'gossip'`,
    'learning.strategy must be gossip with learning.privacy, since the others need steps in every round: remove it.',
  ),
  refuse(
    '.learning.batchSize',
    'has(self.learning.batchSize) && self.learning.batchSize != 32',
    'learning.batchSize cannot be used with learning.privacy: remove it, and set learning.privacy.samplingRate.',
  ),
];

const IS_SAME_BUDGET = BUDGET_FIELDS.map(
  (field) => `self.learning.privacy.${field} == oldSelf.learning.privacy.${field}`,
).join(' && ');

/** The budget belongs to the Model: weights that exist already would not meet another one. */
export const privacyTransition: Transition = {
  cel: `${isPrivate('self')} == ${isPrivate('oldSelf')} && (!${isPrivate('self')} || (${IS_SAME_BUDGET}))`,
  says:
    'learning.privacy cannot be added, removed or changed later, except for clip, totalEpsilon and otherRows. Create a new ' +
    'Model: what this one has spent counts for it too.',
  at: '.learning.privacy',
};
