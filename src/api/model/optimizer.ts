import { z } from 'zod';
import { decimal, positiveDecimal } from '../quantity.ts';
import { integer, type Rule, withRules } from '../rules.ts';
import { DEFAULT_OPTIMIZER, explicit, PLACEHOLDERS } from './defaults/encoding.ts';

const DEFAULT_MAX_VELOCITY = '5';

const fields = z.object({
  name: z
    .enum(['sgd', 'adam'])
    .optional()
    .describe('Optimizer of the training steps. Default: sgd. LoRA always uses AdamW.'),
  learningRate: positiveDecimal('learning.optimizer.learningRate', '0.3')
    .optional()
    .describe(
      'Learning rate, as decimal text. Default: "0.001" for adam. For sgd it suits the momentum: "0.05" with "0.9", and up to "0.3" ' +
        'without. With LoRA it grows with the number of validators.',
    ),
  momentum: withRules(decimal('learning.optimizer.momentum', '0.9'), [
    {
      cel: `self.matches(r'^0([.][0-9]*)?$') || !self.matches(r'^[0-9.]+$')`,
      says: 'learning.optimizer.momentum must be below "1" such as "0.9".',
    },
  ])
    .optional()
    .describe(
      'Share of the last step that is added to the next one, as decimal text. Ignored with name: adam and preset: pegasos. ' +
        'Default: "0.9"; "0.85" for task: generation without privacy.',
    ),
  nesterov: z
    .boolean()
    .optional()
    .describe(
      'For LoRA. true: AdamW uses Nesterov momentum, as NAdam does, which suits fleets. Default: true for task: generation without privacy.',
    ),
  maxVelocity: positiveDecimal('learning.optimizer.maxVelocity', DEFAULT_MAX_VELOCITY)
    .optional()
    .describe(
      'With momentum: maximum norm of the velocity, as decimal text. No step is longer than learningRate times this. ' +
        `Default: "${DEFAULT_MAX_VELOCITY}".`,
    ),
  weightDecay: decimal('learning.optimizer.weightDecay', '0.001')
    .optional()
    .describe(
      'Decoupled weight decay, as in AdamW and Keras: each step multiplies the weights, except biases and those of normalization ' +
        'layers, by 1 - learningRate * weightDecay. Default: "0.01" with preset: tabular, "0.005" for a head, else "0".',
    ),
  warmupSteps: integer(0, 1_000_000_000)
    .optional()
    .describe('For LoRA. The learning rate rises linearly during this many steps. Default: 0.'),
  schedule: z
    .enum(['linear', 'cosine'])
    .optional()
    .describe(
      'For LoRA. How the learning rate falls to zero, from the end of the warm-up to that of learning.epochs or learning.privacy.steps. Default: it stays.',
    ),
  decaySteps: integer(1, 1_000_000_000)
    .optional()
    .describe(
      'Learning rate decay: the rate is learningRate / (1 + age / decaySteps), where age is the number of updates. ' +
        'Ignored with preset: pegasos. Default: no decay.',
    ),
});

const isNumber = (field: string): string => `self.${field}.matches(r'^[0-9]+([.][0-9]+)?$')`;

const rules: readonly Rule[] = [
  {
    // No default rate is above the placeholder.
    cel: `!has(self.weightDecay) || !${isNumber('weightDecay')} || (has(self.learningRate) && !${isNumber('learningRate')}) || (has(self.learningRate) ? double(self.learningRate) : ${PLACEHOLDERS.learningRate}) * double(self.weightDecay) < 1.0`,
    says: 'learning.optimizer.weightDecay times learningRate must be below 1, or each step would erase the weights: lower it.',
    at: '.weightDecay',
  },
];

export const writtenOptimizer = withRules(fields, rules);

export const optimizer = withRules(
  fields.extend({
    name: fields.shape.name.default(DEFAULT_OPTIMIZER.name),
    learningRate: fields.shape.learningRate.default(PLACEHOLDERS.learningRate),
    explicit: explicit('learningRate'),
  }),
  rules,
);

/** How a training step moves the weights. */
export interface StepSize {
  readonly learningRate: number;
  /** Share of the last step that is added to the next one. */
  readonly momentum: number;
  /** With momentum, a step is at most this multiple of the learning rate. */
  readonly maxVelocity: number;
  readonly weightDecay: number;
}

/** The hyperparameters of an optimizer, with defaults filled in. */
export function stepSizeOf({
  learningRate,
  momentum = '0',
  maxVelocity = DEFAULT_MAX_VELOCITY,
  weightDecay = '0',
}: z.output<typeof optimizer>): StepSize {
  return {
    learningRate: Number(learningRate),
    momentum: Number(momentum),
    maxVelocity: Number(maxVelocity),
    weightDecay: Number(weightDecay),
  };
}
