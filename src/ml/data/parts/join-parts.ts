/** Reads the parts of a table one after another, as one table. */
import type { ModelData } from '../../../api/index.ts';
import { DataError, NoRowsError } from '../errors.ts';
import { tableFormatOf } from '../files/file-format.ts';
import { GIVEN_SETS, type GivenSet } from '../given-split.ts';
import { listed } from '../names.ts';
import { fromData, type SafeText, safe } from '../safe-text.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { distinctNames } from '../text/column-names.ts';
import { headerIn } from '../text/repeated-header.ts';
import { isBlank } from '../text/row-writer.ts';
import { type OpenOptions, openTable } from '../typed/open-table.ts';
import { inTimeUnits } from '../typed/time-units.ts';
import { headOf, shownName } from '../typed/typed-table.ts';
import { partitionsOf } from './find-parts.ts';
import type { TableParts } from './table-parts.ts';

type Options = OpenOptions & { readonly format: ModelData['format'] };
type Names = readonly string[];

interface OpenPart {
  readonly table: CellTable;
  readonly set: GivenSet | undefined;
  readonly partitions: ReturnType<typeof partitionsOf>;
}

/**
 * Columns are matched by name with those of the first part. Those of partitions come first, so that the last column stays the last.
 * Rows are counted from 1, through all parts.
 * @throws DataError
 */
export async function joinParts(parts: TableParts, options: Options): Promise<CellTable> {
  const { first, names } = await firstPart(parts, options);
  const { dialect, timeUnits } = first.table;
  const added = ({ partitions }: OpenPart) => partitions.filter(([name]) => !names?.includes(name));
  // An index without a name can start again in each part.
  const from = names?.[0] === '' ? 1 : 0;
  const notes = new Set([...parts.notes, ...(from === 0 ? [] : [safe`The first column has no name. It is left out.`])]);
  let isValidText = true;
  let current: CellTable | undefined;
  /** The first row of each given set. Sets come in the order of their numbers. */
  const starts: number[] = [];

  async function* records(): AsyncGenerator<Iterable<TableRecord>> {
    if (names !== undefined) yield [{ row: 0, cells: [...added(first).map(([name]) => name), ...names.slice(from)] }];
    let row = 0;
    for await (const part of openParts(parts, {
      ...options,
      dialect: { ...options.dialect, decimal: dialect.decimal },
    })) {
      const table = inTimeUnits(part.table, timeUnits);
      const { above, order } = columnsOf(table, names, first.table.name);
      if (part.set !== undefined) starts[GIVEN_SETS[part.set]] ??= row + 1;
      const values = added(part).map(([, value]) => value);
      function* joined(group: Iterable<TableRecord>): Generator<TableRecord> {
        for (const record of group) {
          if (record.row <= above || (!table.hasNames && isBlank(record))) continue;
          // A record of another width is reported by the reader.
          const cells =
            order !== undefined && record.cells.length >= order.length
              ? record.cells.map((_, i) => record.cells[order[i] ?? i] ?? '')
              : record.cells;
          yield { row: ++row, cells: values.concat(cells.slice(from)) };
        }
      }
      current = table;
      for await (const group of table.records()) yield joined(group);
      isValidText &&= table.isValidText();
      for (const note of table.notes) notes.add(note);
    }
  }

  return {
    name: parts.name,
    dialect,
    head: await headOf(records()),
    hasNames: names !== undefined,
    written: first.table.written,
    contrary: first.table.contrary,
    hasParts: true,
    above: 0,
    timeUnits,
    get notes() {
      return [...notes];
    },
    setOf: (row) => starts.findLastIndex((start) => start <= row),
    isValidText: () => isValidText && current?.isValidText() !== false,
    records,
  };
}

/** Programs also write parts without rows. */
async function* openParts(parts: TableParts, options: Options): AsyncGenerator<OpenPart> {
  for await (const { path, source, context, set } of parts.each()) {
    try {
      const format = await tableFormatOf(source, context, options.format);
      yield { table: await openTable(source, format, options, context), set, partitions: partitionsOf(path) };
    } catch (error) {
      if (!(error instanceof NoRowsError)) throw error;
    }
  }
}

async function firstPart(
  parts: TableParts,
  options: Options,
): Promise<{ readonly first: OpenPart; readonly names: Names | undefined }> {
  for await (const first of openParts(parts, options)) {
    const { table } = first;
    if (table.hasNames) return { first, names: table.head[0]?.cells };
    const { names, below } = headerIn(table, { header: options.dialect?.header });
    if (below.length > 0) return { first, names };
  }
  throw new NoRowsError(safe`The files of ${parts.name} have no rows. Use files with one record per row.`);
}

/** The last row of a part's header, and where it has each of the wanted columns. @throws DataError if it has other columns */
function columnsOf(
  table: CellTable,
  wanted: Names | undefined,
  first: SafeText,
): { readonly above: number; readonly order?: readonly number[] } {
  if (wanted === undefined) return { above: table.above };
  const { names = [], above } = table.hasNames
    ? { names: table.head[0]?.cells, above: 0 }
    : headerIn(table, { header: 'present' });
  const places = new Map(distinctNames(names).map((name, at) => [name, at]));
  const order = distinctNames(wanted).flatMap((name) => places.get(name) ?? []);
  if (order.length === wanted.length && names.length === wanted.length) return { above, order };
  const shown = (all: Names): string => listed(all.map(shownName));
  throw new DataError(
    'DataShapeMismatch',
    safe`${table.name} has the columns ${fromData(shown(names))}, but ${first} has ${fromData(shown(wanted))}. Give all parts the same header.`,
  );
}
