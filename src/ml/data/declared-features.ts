/** The features of `data.schema`, with their scaling and bins. They depend on no file. Pure. */
import type { DataSchema, ModelData } from '../../api/index.ts';
import { CALENDAR } from './calendar.ts';

type Column = NonNullable<DataSchema['columns']>[number];
export type DeclaringData = Partial<Pick<ModelData, 'schema' | 'columnEncoding' | 'missing'>>;

/** Each whole number is the edge of a bin. The deviation of evenly spread values is about 0.3 of their range. */
const CALENDAR_COLUMNS: readonly Column[] = CALENDAR.map(({ name, first, last }) => ({
  name,
  offset: String((first + last) / 2),
  factor: String(1 / (0.3 * (last - first))),
  bins: Array.from({ length: last - first + 1 }, (_, i) => String(first + i)),
}));
const EMPTY_COLUMN: Column = { name: 'empty', kind: 'boolean' };

/** The declared columns. In the extended encoding, each is followed by the features that it also gives, as if they were declared too. */
export function declaredFeatures({ schema, columnEncoding, missing }: DeclaringData): readonly Column[] {
  const columns = schema?.columns ?? [];
  if (columnEncoding !== 'extended') return columns;
  return columns.flatMap((column) => [
    column,
    ...(column.kind === 'date' ? CALENDAR_COLUMNS : []),
    ...(missing === 'fill' ? [EMPTY_COLUMN] : []),
  ]);
}
