import { z } from 'zod';
import { positiveDecimal } from '../quantity.ts';
import { exactlyOne, withRules } from '../rules.ts';

/** How much the rows of each class count in the loss. */
export const classWeights = withRules(
  z.object({
    balanced: z
      .literal(true)
      .optional()
      .describe('Weights that are inversely proportional to the frequency of each class in the shared training rows.'),
    byClass: z
      .record(z.string(), positiveDecimal('learning.classWeights.byClass', '3'))
      .meta({ maxProperties: 256 })
      .optional()
      .describe(
        'Weights by the name of the class, as decimal text. Other classes have weight "1". Only ratios matter.',
      ),
  }),
  [
    exactlyOne(
      ['balanced', 'byClass'],
      'learning.classWeights must have either balanced: true or byClass, such as byClass: {fraud: "3"}.',
    ),
  ],
);
export type ClassWeights = z.output<typeof classWeights>;
