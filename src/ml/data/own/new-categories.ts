import type { ReadContext } from '../dataset.ts';
import { type Unlisted, unlistedValues } from '../few-rows/unlisted-values.ts';
import type { DataFile } from '../files/data-file.ts';
import { readFile } from '../read-file.ts';
import type { TableSpec } from '../table-spec.ts';
import { openedTable } from '../text/csv.ts';
import { MAX_CATEGORIES } from '../text/survey.ts';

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
  const { columns = [] } = spec.schema ?? {};
  let found: readonly Unlisted[] = [];
  await readFile(file, name, spec, context, {
    images: async () => ({}),
    arrays: async () => ({}),
    async table(table, wanted) {
      found = await unlistedValues(openedTable(table, wanted, context), columns);
      return {};
    },
  });
  return columns.map(({ categories = [] }, i) =>
    (found[i]?.common ?? []).slice(0, Math.max(0, MAX_CATEGORIES - categories.length)).sort(),
  );
}
