import { z } from 'zod';
import { text, withRules } from '../rules.ts';

const NUMBER = /^-?(0|[1-9][0-9]{0,17})(\.[0-9]{1,18})?$/;

/** A number as text, which may be negative. */
const number = (field: string, example: string) =>
  text(NUMBER, 40, `${field} must be a decimal number in quotes such as "${example}".`);

const name = z.string().min(1).max(253);

const column = withRules(
  z.object({
    name: name.describe('Name of the column in the header of each file.'),
    kind: z
      .enum(['number', 'boolean', 'date', 'category'])
      .optional()
      .describe(
        'What the cells are. A date counts as seconds since 1970. Default: category with categories, else number.',
      ),
    categories: z
      .array(name)
      .min(1)
      .max(1000)
      .optional()
      .describe(
        'The values of the column. Each becomes a feature that is 0 or 1. Others read them, so leave out those that fewer than ten ' +
          'people have. Such rows are trained on as none of the categories.',
      ),
    open: z
      .boolean()
      .optional()
      .describe(
        'With categories: whether other values are usual. They then count as none of the categories, in files and in requests. Default: false.',
      ),
    unit: z
      .string()
      .min(1)
      .max(8)
      .optional()
      .describe('A currency or percent sign that the numbers have. For durations in Parquet files: s, ms, us or ns.'),
    fill: name
      .optional()
      .describe(
        'For data.missing: fill in the basic encoding. The value that an empty cell gets. Default: none may be empty.',
      ),
    offset: number('data.schema.columns.offset', '-2.5')
      .optional()
      .describe('Subtracted from each number: about the mean. Default: "0".'),
    factor: number('data.schema.columns.factor', '0.05')
      .optional()
      .describe('The difference is multiplied by it: about 1 / standard deviation. Default: "1".'),
    // A rule for each number would exceed the cost that the API server allows.
    bins: z
      .array(z.string().max(40).regex(NUMBER))
      .min(2)
      .max(256)
      .optional()
      .describe(
        'For preset: tabular. Edges of the bins, as decimal texts in the unit of the column. Numbers far beyond them are ' +
          'clipped. Default: fixed multiples of 1 / factor around offset.',
      ),
  }),
  [
    {
      cel: `!has(self.kind) || (self.kind == 'category') == has(self.categories)`,
      says: 'data.schema.columns.categories is required with kind: category and must not be set otherwise: remove kind.',
    },
    {
      cel: '!has(self.categories) || !(has(self.offset) || has(self.factor) || has(self.unit))',
      says: 'data.schema.columns.categories cannot be used with offset, factor or unit: remove them.',
    },
    {
      cel: '!has(self.open) || has(self.categories)',
      says: 'data.schema.columns.open requires categories: remove it.',
    },
    {
      cel: '!has(self.categories) || !has(self.bins)',
      says: 'data.schema.columns.categories cannot be used with bins: remove the bins.',
    },
  ],
);

/** How records and labels become numbers, declared instead of inferred from a file. */
export const dataSchema = z.object({
  columns: z
    .array(column)
    .min(1)
    .max(1000)
    .optional()
    .describe('The feature columns of a table. Files may have them in any order, and other columns are not used.'),
  classes: z.array(name).min(2).max(10_000).optional().describe('For task: classification. Names of all classes.'),
  target: z
    .object({
      offset: number('data.schema.target.offset', '-2.5').describe('Subtracted from each label: about their mean.'),
      factor: number('data.schema.target.factor', '0.05').describe(
        'The difference is multiplied by it: about 1 / standard deviation.',
      ),
      nonNegative: z
        .boolean()
        .optional()
        .describe(
          'For data.columnEncoding: extended. Whether labels are never negative, so that predictions are not either.',
        ),
    })
    .optional()
    .describe('For task: regression. How labels are scaled.'),
});
export type DataSchema = z.output<typeof dataSchema>;
