/** What a client learns of a model's table: how to write a row, and nothing that few rows have put into it. Pure. */
import { z } from 'zod';
import type { ModelSpec } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { isExtended, isOpen, takesMissing } from './features.ts';
import { plainText } from './names.ts';
import type { SourceColumn, TableSchema } from './schema.ts';

/** What a spec says about which names are public. */
export type PublicNames = Partial<Pick<ModelSpec, 'data' | 'learning'>>;

/**
 * The categories that may be named to a client; undefined if there are none. A column that does not say whether it is open is from
 * before rare categories were left out. Of its names, only those that the spec declares are no data, and those of the public
 * file of a private Model.
 */
export function shownCategories(column: SourceColumn, { data, learning }: PublicNames) {
  if (column.categories === undefined || (column.open ?? learning?.privacy) !== undefined) return column.categories;
  const declared = new Set(data?.schema?.columns?.find(({ name }) => name === column.name)?.categories?.map(plainText));
  return column.categories.every((name) => declared.has(name)) ? column.categories : undefined;
}

const text = z.string().max(64 * 1024);
const texts = z.array(text).max(65_536);

/** Checks what {@link shownSchema} gives. */
export const shownSchemaShape: z.ZodType<TableSchema> = z.object({
  columns: z
    .array(
      z.object({
        name: text.exactOptional(),
        kind: z.enum(['number', 'boolean', 'date', 'category', 'text']),
        unit: text.exactOptional(),
        dates: z.enum(['dayFirst', 'monthFirst']).exactOptional(),
        missingValues: texts.exactOptional(),
        categories: texts.exactOptional(),
        open: z.boolean().exactOptional(),
        // A validator that is not upgraded yet gives the value that it fills in, and no `empty`.
        fill: z.union([z.null(), z.number(), text]).exactOptional(),
        empty: z.enum(['neutral', 'feature']).exactOptional(),
      }),
    )
    .max(1_000_000),
  label: text.exactOptional(),
  ignored: texts.exactOptional(),
  labelAt: z.int().min(0).exactOptional(),
  labelUnit: text.exactOptional(),
  classes: texts.min(1).exactOptional(),
  image: z.array(z.int().min(1).max(65_536)).min(2).max(3).exactOptional(),
});

/** Training takes `data.missingValues` as missing in every column, but a schema has them only where they occurred. */
export function withMissingValues(column: SourceColumn, { data }: PublicNames): SourceColumn {
  const missingValues = data?.missingValues ?? [];
  return column.missingValues !== undefined || missingValues.length === 0 ? column : { ...column, missingValues };
}

/** Fields are listed one by one, so that a new one is not shown by accident. A median or an origin can be the value of one row. */
export function shownSchema(schema: TableSchema, spec: PublicNames): TableSchema {
  const { ignored, label, labelAt, labelUnit, classes, image } = schema;
  const columns = schema.columns.map((column): SourceColumn => {
    const { name, kind, unit, dates, missingValues, empty = 'neutral' } = withMissingValues(column, spec);
    return {
      ...defined({ name }),
      kind,
      ...defined({ unit, dates, missingValues, categories: shownCategories(column, spec) }),
      ...((kind === 'category' || kind === 'text') && { open: isOpen(column) }),
      ...(isExtended(column) && { fill: null }),
      ...(takesMissing(column) && { empty }),
    };
  });
  return { columns, ...defined({ ignored, label, labelAt, labelUnit, classes, image }) };
}
