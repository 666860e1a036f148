/** Counts the categories of a file that a given schema does not list. */
import { categoryOf } from '../features.ts';
import { plainText } from '../names.ts';
import type { SourceColumn } from '../schema.ts';
import type { TableSpec } from '../table-spec.ts';
import type { CellTable } from '../text/cell-table.ts';
import { columnFor } from '../text/column-names.ts';
import { isGarbled } from '../text/control-characters.ts';
import { WESTERN } from '../text/encoding.ts';
import type { Layout } from '../text/layout.ts';
import { isListed, isMissing } from '../text/values.ts';
import { fewestOf, Holders, MIN_ROWS } from './tally.ts';

/** For all columns together. Further values are not counted one by one, and so are rare. */
const MAX_COUNTED = 200_000;

interface OpenedTable {
  readonly source: CellTable;
  readonly layout: Layout;
  readonly wanted: Pick<TableSpec, 'splitWay' | 'groupColumn'> & {
    readonly missingValues?: readonly string[] | undefined;
  };
}

export interface Unlisted {
  /** Those that enough people have to be named, the most frequent first. */
  readonly common: readonly string[];
  /** The share of the cells that are not missing, and have a common or a rare one. */
  readonly share: number;
  /** Whether one shows that the file is read in the wrong encoding. */
  readonly isMisread: boolean;
}

/** For each of `columns`. @throws DataError if the file is malformed */
export async function unlistedValues(
  { source, layout, wanted }: OpenedTable,
  columns: readonly SourceColumn[],
): Promise<readonly Unlisted[]> {
  const counts = columns.map(() => ({ cells: 0, unlisted: 0, values: new Map<string, Holders>() }));
  const { splitWay, groupColumn = splitWay?.kind === 'group' ? splitWay.column : undefined } = wanted;
  const groupAt =
    groupColumn === undefined
      ? undefined
      : columnFor(groupColumn, 'data.split.group', { ...layout, file: source.name });
  const groups = new Set<string | undefined>();
  let counted = 0;
  for await (const records of source.records()) {
    for (const { row, cells } of records) {
      if (row <= layout.above) continue;
      const group = groupAt === undefined ? undefined : cells[groupAt];
      if (groups.size < 2 * MIN_ROWS) groups.add(group);
      counts.forEach((count, i) => {
        const [categories, cell = ''] = [columns[i]?.categories, cells[layout.features[i] ?? -1]];
        if (categories === undefined || isMissing(cell) || isListed(cell, wanted.missingValues)) return;
        count.cells++;
        if (categoryOf(cell, categories) >= 0) return;
        count.unlisted++;
        const text = plainText(cell);
        // Copied, because a part of a long line would keep the whole line in memory.
        if (!count.values.has(text) && counted++ < MAX_COUNTED)
          count.values.set(Buffer.from(text).toString(), new Holders());
        count.values.get(text)?.add(group);
      });
    }
  }
  const fewest = groupAt === undefined ? MIN_ROWS : fewestOf(groups.size);
  return counts.map(({ cells, unlisted, values }, i) => ({
    common: [...values]
      .filter(([, holders]) => holders.areMany(fewest))
      .sort(([, a], [, b]) => b.rows - a.rows)
      .map(([text]) => text),
    share: unlisted / cells || 0,
    isMisread: [...values.keys()].some(misreadTest(columns[i]?.categories ?? [])),
  }));
}

/** Tells a cell that is damaged, or is one of the categories in UTF-8 that was read as windows-1252. */
export function misreadTest(categories: readonly string[]): (cell: string) => boolean {
  const mangled = new Set(categories.map((category) => new TextDecoder(WESTERN).decode(Buffer.from(category))));
  return (cell) => isGarbled(cell) || mangled.has(cell);
}

/** If more of its cells than this are unknown, a column is spelled in another way, however rare each value is. */
export const MAX_RARE_SHARE = 0.5;

/**
 * The columns with which a file is read if unknown categories refuse it. A schema cannot list rare ones, so those count as none of the
 * categories. A common one is another spelling, or is missing from the schema.
 */
export async function acceptingRare(
  table: OpenedTable,
  columns: readonly SourceColumn[],
): Promise<readonly SourceColumn[]> {
  if (columns.every(({ categories, open }) => categories === undefined || open === true)) return columns;
  const found = await unlistedValues(table, columns);
  return columns.map((column, i) => {
    const { common = [], share = 0, isMisread } = found[i] ?? {};
    return share > 0 && share <= MAX_RARE_SHARE && common.length === 0 && !isMisread
      ? { ...column, open: true }
      : column;
  });
}
