/** How an owner's table differs from what the Model expects. See ADR 143. */
import { z } from 'zod';

const name = z.string().min(1).max(253);
const cells = z.array(z.string().max(253)).min(1).max(1000);

/** A pattern, since a rule for each column of each file would exceed the cost that the API server allows. */
const POSITIVE = /^(0\.0*[1-9][0-9]*|[1-9][0-9]*(\.[0-9]+)?)$/;

const column = z.object({
  name: name.describe('Name of the column in the Model. The label is a column like the others.'),
  from: name.optional().describe('Name of the column in this file. Default: the same.'),
  unknown: cells.optional().describe('Values that mean a missing cell in this column. "0" also stands for 0.0.'),
  values: z
    .array(
      z.object({
        from: cells.describe('Values in this file.'),
        to: name.describe('The category or class of the Model that they stand for.'),
      }),
    )
    .min(1)
    .max(1000)
    .optional()
    .describe('Other spellings of categories or classes.'),
  factor: z
    .string()
    .max(32)
    .regex(POSITIVE, 'must be a decimal number above zero, such as 0.45359')
    .optional()
    .describe('Numbers are multiplied by it to get the unit of the Model: "0.45359" for pounds in place of kilograms.'),
  absent: z
    .boolean()
    .optional()
    .describe('true: the file lacks this column, and all its cells count as missing. Requires data.missing: fill.'),
});
export type MappedColumn = z.output<typeof column>;

export const Mapping = z.object({
  header: z.array(name).min(1).max(4096).optional().describe('Names of the columns, for a file without a header.'),
  columns: z.array(column).min(1).max(1000).optional().describe('The columns that differ from those of the Model.'),
});
export type Mapping = z.output<typeof Mapping>;
