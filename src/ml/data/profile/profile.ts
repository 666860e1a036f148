/** What an owner tells the others about its table, so that they can compare and scale their columns. See ADR 140. */
import { z } from 'zod';

/** A smaller table gets no statistics, since they would describe single people. */
export const MIN_PROFILED_ROWS = 30;
export const MAX_SHARES = 20;

const name = z.string().min(1).max(253);
const percent = z.int().min(1).max(100);
/** The scaling that follows from it must be a number of a schema. */
const quantity = z.number().min(-1e17).max(1e17);

const column = z.strictObject({
  name,
  /** Percent of the rows. With 100, the column has no other statistic. */
  empty: percent.exactOptional(),
  /** The most frequent categories, in percent of the cells that are not empty. */
  shares: z.array(z.strictObject({ name, percent })).max(MAX_SHARES).exactOptional(),
  /** A deviation of 0 means that the column is constant. */
  numbers: z
    .strictObject({
      mean: quantity,
      deviation: quantity.min(0),
      quantiles: z.array(quantity).min(2).max(32).exactOptional(),
      /** A frequent value that lies far from all others, as a code for "unknown" does. */
      apart: z.strictObject({ value: quantity, percent }).exactOptional(),
    })
    .exactOptional(),
});

export const profileSchema = z.strictObject({
  /** Rounded to two digits. Absent if there are fewer than MIN_PROFILED_ROWS; then there are no columns. */
  rows: z.int().min(MIN_PROFILED_ROWS).max(1e12).exactOptional(),
  /** In the order of the schema. */
  columns: z.array(column).max(1000),
  label: column.exactOptional(),
});

export type Profile = z.output<typeof profileSchema>;
export type ColumnProfile = z.output<typeof column>;
export type NumberProfile = NonNullable<ColumnProfile['numbers']>;
