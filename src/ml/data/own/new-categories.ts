import type { ReadContext } from '../dataset.ts';
import { categoryOf } from '../features.ts';
import type { DataFile } from '../files/data-file.ts';
import { plainText } from '../names.ts';
import { readFile } from '../read-file.ts';
import { MIN_ROWS } from '../suggest-schema.ts';
import type { TableSpec } from '../table-spec.ts';
import { openedTable } from '../text/csv.ts';
import { MAX_CATEGORIES } from '../text/survey.ts';
import { isListed, isMissing } from '../text/values.ts';

/**
 * For each column of `spec.schema`, the categories that only this file has. Others will read them, so rare ones are left out.
 * @throws DataError
 */
export async function newCategories(
  file: DataFile,
  name: string,
  spec: TableSpec,
  context: ReadContext,
): Promise<readonly (readonly string[])[]> {
  const columns = (spec.schema?.columns ?? []).map(({ categories }) => ({
    categories,
    rows: new Map<string, number>(),
  }));
  const count = ({ categories, rows }: (typeof columns)[number], cell = ''): void => {
    if (categories === undefined || categoryOf(cell, categories) >= 0) return;
    if (isMissing(cell) || isListed(cell, spec.missingValues)) return;
    const text = plainText(cell);
    if (rows.has(text) || categories.length + rows.size < MAX_CATEGORIES) rows.set(text, (rows.get(text) ?? 0) + 1);
  };
  await readFile(file, name, spec, context, {
    images: async () => ({}),
    arrays: async () => ({}),
    async table(table, wanted) {
      const { source, layout } = openedTable(table, wanted, context);
      for await (const records of source.records()) {
        for (const { row, cells } of records) {
          if (row <= layout.above) continue;
          for (const [i, column] of columns.entries()) count(column, cells[layout.features[i] ?? -1]);
        }
      }
      return {};
    },
  });
  return columns.map(({ rows }) => [...rows].flatMap(([text, found]) => (found < MIN_ROWS ? [] : text)).sort());
}
