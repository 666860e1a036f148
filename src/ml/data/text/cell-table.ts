import type { SafeText } from '../safe-text.ts';
import type { TimeUnits } from '../schema.ts';
import type { TableRecord } from './cells.ts';
import type { Dialect, DialectSpec } from './dialect.ts';

/** The cells of a table as text, whatever the format of its file. */
export interface CellTable {
  /** Name of the file, for messages. */
  readonly name: SafeText;
  readonly dialect: Dialect;
  /** The first records, including titles and the header. */
  readonly head: readonly TableRecord[];
  /** Whether the format names its columns. Then the first record has the names, and is row 0. */
  readonly hasNames: boolean;
  /** Rows up to this one are not part of the table. */
  readonly above: number;
  /** What was inferred about the format. Reading the records may add to it. */
  readonly notes: readonly SafeText[];
  readonly timeUnits?: TimeUnits | undefined;
  /** In a table to predict: the names of the columns before a mapping. */
  readonly storedNames?: readonly string[];
  /** With given sets: which of GIVEN_SETS a record that was read is in. */
  readonly setOf?: (row: number) => number;
  /** For text: its format so far, in the terms of `data.dialect`. With parts, it is that of the first. */
  readonly written?: (() => Readonly<Record<'separator' | 'decimal' | 'encoding', string | undefined>>) | undefined;
  /** For text: the fields of `data.dialect` that would fit, where the text so far contradicts the stated separator or encoding. */
  readonly contrary?: (() => Pick<DialectSpec, 'separator' | 'decimal' | 'encoding'>) | undefined;
  readonly hasParts?: boolean;
  /** Whether all text so far could be decoded. Then a replacement character, U+FFFD, is one that the file has. */
  readonly isValidText: () => boolean;
  /** Reads all records from the start, in groups. @throws DataError */
  records(): AsyncIterable<Iterable<TableRecord>>;
}

interface Changes extends Partial<Pick<CellTable, 'head' | 'timeUnits'>> {
  /** Notes besides those of the table. */
  readonly notes?: () => readonly SafeText[];
}

/** A table with other records. Those for which `change` returns undefined are left out. */
export function mapRecords(
  table: CellTable,
  change: (record: TableRecord) => TableRecord | undefined,
  { notes, ...changes }: Changes,
): CellTable {
  function* changed(records: Iterable<TableRecord>): Generator<TableRecord> {
    for (const record of records) {
      const result = change(record);
      if (result !== undefined) yield result;
    }
  }
  return {
    ...table,
    head: [...changed(table.head)],
    ...changes,
    get notes() {
      return [...(notes?.() ?? []), ...table.notes];
    },
    async *records() {
      for await (const records of table.records()) yield changed(records);
    },
  };
}
