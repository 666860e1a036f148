import type { TableRecord } from './cells.ts';
import type { Dialect } from './dialect.ts';

/** The cells of a table as text, whatever the format of its file. */
export interface CellTable {
  /** Name of the file, for messages. */
  readonly name: string;
  readonly dialect: Dialect;
  /** The first records, including titles and the header. */
  readonly head: readonly TableRecord[];
  /** Whether the format names its columns. Then the first record has the names, and is row 0. */
  readonly hasNames: boolean;
  /** Rows up to this one are not part of the table. */
  readonly above: number;
  /** What was inferred about the format. Reading the records may add to it. */
  readonly notes: readonly string[];
  /** Reads all records from the start, in groups. @throws DataError */
  records(): AsyncIterable<Iterable<TableRecord>>;
}
