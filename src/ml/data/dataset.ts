import type { FoundColumns, Mapping, SplitWay, TaskName } from '../../api/index.ts';
import { defined, free } from '../../lib/base/index.ts';
import { elementsOf } from '../../lib/codec/index.ts';
import { DataError } from './errors.ts';
import type { DataLimits } from './files/limits.ts';
import type { OnDataProgress } from './files/progress.ts';
import { ScratchFile } from './files/scratch-file.ts';
import { withTemporary } from './row-arrays.ts';
import { notData, type SafeText, safe } from './safe-text.ts';
import type { TableSchema, TimeUnits } from './schema.ts';

/** A table of labelled rows of numbers, in memory or on the scratch volume. */
export interface Dataset {
  readonly rows: number;
  /** Number of features in a record. */
  readonly columns: number;
  /** Shape of a record: [64], or [28, 28, 1] for an image (height, width, channels). */
  readonly shape: readonly number[];
  /** Number of classes; 0 if the labels are quantities. */
  readonly classes: number;
  readonly labels: Labels;
  /** `uint8`: features are bytes, 0..255. */
  readonly kind: FeatureKind;
  /** What features are divided by if the Model does not set `data.scale`. Absent: the default for `kind`. */
  readonly scale?: number | undefined;
  /** Names and kinds of columns and labels; absent if they are plain numbers. */
  readonly schema?: TableSchema | undefined;
  /** Other files for the same model are converted to these. */
  readonly timeUnits?: TimeUnits;
  /** Notes for the user on what was inferred rather than stated in the file. */
  readonly notes?: readonly SafeText[] | undefined;
  /** The one of `notes` that says that the last row looks like a total. A review of all rows replaces it. */
  readonly totalNote?: SafeText | undefined;
  /** For a validator's own table: warnings of cells that were probably misread. */
  readonly misfits?: readonly SafeText[] | undefined;
  /** For a validator's own table: what was applied to its cells. */
  readonly mapping?: Mapping | undefined;
  /** A hash of what each row was made of, if its features can differ between machines. Validation rows are chosen by it. */
  readonly identities?: Int32Array | undefined;
  /** The key of each row, if it cannot be computed from the features. See row-keys.ts. */
  readonly keys?: Float64Array | undefined;
  /** Present with `data.split.group`, `time` or `given`. */
  readonly splitBy?: SplitBy | undefined;
  /** If the rows have groups but are not split by them: for each row, a hash of its group. */
  readonly groups?: Float64Array | undefined;
  /** The columns that were found, and that later exports keep. */
  readonly found?: FoundColumns | undefined;
  /** The column of groups whose rows resemble each other, if a random split separates them. */
  readonly repeated?: string | undefined;
  /** If rows of the file were split into pieces, which follow each other: for each piece, a number for its row. */
  readonly pieceOf?: Int32Array | undefined;
  /**
   * For a table with words whose effects are not fitted yet: the indexes of the known words in a cell.
   * @param text which of the columns with words, from 0 on
   */
  readonly wordsAt?: (row: number, text: number) => Uint16Array;
  /** Whether a cell was missing and got its fill value. Absent if none was. @param column its index in `schema` */
  readonly isFilled?: ((row: number, column: number) => boolean) | undefined;
  /** Copies the features of these rows, unscaled, one row after another. */
  read(rows: Int32Array): Float32Array;
  /** Deletes the scratch file. */
  close(): void;
}

/** What a table that is made from the rows of another takes over from it. */
export const groupingOf = ({ splitBy, groups, found, repeated }: Dataset) => ({ splitBy, groups, found, repeated });

/** What decides whether a row is held out. */
export interface SplitBy {
  readonly kind: SplitWay['kind'];
  /** For each row: a hash of its group, its time (dates in seconds since 1970), or one of GIVEN_SETS. */
  readonly values: Float64Array;
}

/** One label for each row: classes from 0 to classes - 1, or quantities as the file has them. */
export type Labels = Int32Array | Float32Array;

export type FeatureKind = 'float32' | 'uint8';

export interface TableShape {
  /** Name of the file, for messages. */
  readonly file: SafeText;
  readonly shape: readonly number[];
  readonly classes: number;
  /** With regression, labels are quantities. Default: classification. */
  readonly task?: TaskName | undefined;
  readonly kind: FeatureKind;
  /** See Dataset. */
  readonly scale?: number | undefined;
}

/** The limits, scratch space and progress callback for reading a table. */
export interface ReadContext {
  readonly limits: DataLimits;
  /** Folder for tables beyond `limits.memoryBytes`. */
  readonly scratch: string;
  /** Called with the progress of reading. */
  readonly onProgress?: OnDataProgress | undefined;
}

/** What is known about a table only after all its rows were read. */
interface Finish {
  /** Number of classes, if it was not known before. */
  readonly classes?: number;
  /** The final label for each provisional label that `add` was given. */
  readonly relabelled?: readonly number[] | undefined;
  readonly schema?: TableSchema | undefined;
  readonly notes?: readonly SafeText[] | undefined;
}

type Block = Float32Array | Uint8Array;
const BLOCK_BYTES = 1024 * 1024;
/** Bytes of consecutive rows that are read from disk at once. */
const RUN_BYTES = 256 * 1024;

/** Builds a table row by row, in memory or, above the memory limit, on the scratch volume. */
export class TableBuilder {
  readonly #table: TableShape;
  readonly #context: ReadContext;
  readonly #columns: number;
  readonly #rowsPerBlock: number;
  readonly #bytesPerRow: number;
  readonly #maxRows: number;
  #blocks: Block[] = [];
  #open: Block;
  #inOpen = 0;
  #rows = 0;
  #labels: Labels;
  #scratch: ScratchFile | undefined;

  /** @throws DataError if a record is larger than the limit */
  constructor(table: TableShape, context: ReadContext) {
    const { limits } = context;
    this.#table = table;
    this.#context = context;
    this.#columns = columnsOf(table.shape, table.file, limits);
    this.#bytesPerRow = this.#columns * (table.kind === 'uint8' ? 1 : 4);
    this.#rowsPerBlock = Math.max(1, Math.floor(BLOCK_BYTES / this.#bytesPerRow));
    this.#maxRows = Math.min(limits.rows, Math.floor(limits.scratchBytes / this.#bytesPerRow));
    this.#open = this.#newBlock();
    this.#labels = newLabels(table.task, 1024);
  }

  get rows(): number {
    return this.#rows;
  }

  /** Where to write the features of the next row before calling `add`. */
  get next(): Block {
    const start = this.#inOpen * this.#columns;
    return this.#open.subarray(start, start + this.#columns);
  }

  /**
   * Adds the row that was written into `next`, with its label.
   * @throws DataError if the table is larger than the limit or the scratch volume is full
   */
  add(label: number): void {
    if (this.#rows >= this.#maxRows) {
      throw new DataError(
        'DataTooLarge',
        safe`${this.#table.file} has more than ${this.#maxRows} rows of ${this.#columns} numbers, the limit. Use fewer rows or columns.`,
      );
    }
    if (this.#rows === this.#labels.length) this.#labels = grown(this.#labels, this.#table.task);
    this.#labels[this.#rows++] = label;
    if (++this.#inOpen === this.#rowsPerBlock) this.#flush();
  }

  finish({ relabelled, schema, notes, classes: counted }: Finish = {}): Dataset {
    if (this.#inOpen > 0) this.#keep(this.#open.slice(0, this.#inOpen * this.#columns));
    const labels = withTemporary(this.#labels, (all) => all.slice(0, this.#rows));
    if (relabelled !== undefined) for (let i = 0; i < labels.length; i++) labels[i] = relabelled[labels[i] ?? 0] ?? 0;
    const { shape, classes, kind, scale } = this.#table;
    const [columns, scratch, blocks, rowsPerBlock] = [this.#columns, this.#scratch, this.#blocks, this.#rowsPerBlock];
    return {
      rows: this.#rows,
      columns,
      shape,
      classes: this.#table.task === 'regression' ? 0 : (counted ?? classes),
      labels,
      kind,
      ...defined({ scale, schema }),
      ...(notes === undefined || notes.length === 0 ? {} : { notes }),
      read: (rows) =>
        scratch === undefined
          ? gatherFromMemory(blocks, rowsPerBlock, columns, rows)
          : gatherFromDisk(scratch, rows, columns, kind),
      close: () => scratch?.close(),
    };
  }

  /** Frees a table that will not be finished. */
  discard(): void {
    this.#scratch?.close();
    this.#blocks = [];
  }

  #flush(): void {
    this.#context.onProgress?.({ file: this.#table.file, step: 'reading', rows: this.#rows });
    this.#keep(this.#open);
    // A block that was written to disk can be reused.
    if (this.#scratch === undefined) this.#open = this.#newBlock();
    this.#inOpen = 0;
  }

  #keep(block: Block): void {
    if (this.#scratch === undefined) {
      this.#blocks.push(block);
      if (this.#rows * this.#bytesPerRow <= this.#context.limits.memoryBytes) return;
      this.#scratch = new ScratchFile(this.#context.scratch, this.#table.file);
      for (const kept of this.#blocks) this.#scratch.append(bytesOf(kept));
      this.#blocks = [];
    } else {
      this.#scratch.append(bytesOf(block));
    }
  }

  #newBlock(): Block {
    const numbers = this.#rowsPerBlock * this.#columns;
    return this.#table.kind === 'uint8' ? new Uint8Array(numbers) : new Float32Array(numbers);
  }
}

/** The number of features in a record of this shape. @throws DataError if there are none or too many */
export function columnsOf(shape: readonly number[], file: SafeText, limits: DataLimits): number {
  const columns = elementsOf(shape);
  if (columns >= 1 && columns <= limits.columns) return columns;
  if (columns < 1) {
    throw new DataError(
      'DataShapeMismatch',
      safe`The records of ${file} are empty: their shape is [${notData(shape.join())}].`,
    );
  }
  throw new DataError(
    'DataTooLarge',
    safe`The records of ${file} have ${columns} numbers each, but the limit is ${limits.columns}. Use fewer columns, or smaller images.`,
  );
}

export const newLabels = (task: TaskName | undefined, rows: number): Labels =>
  task === 'regression' ? new Float32Array(rows) : new Int32Array(rows);

function grown(labels: Labels, task: TaskName | undefined): Labels {
  const larger = newLabels(task, labels.length * 2);
  larger.set(labels);
  free(labels);
  return larger;
}

function gatherFromMemory(
  blocks: readonly Block[],
  rowsPerBlock: number,
  columns: number,
  rows: Int32Array,
): Float32Array<ArrayBuffer> {
  const features = new Float32Array(rows.length * columns);
  rows.forEach((row, i) => {
    const start = (row % rowsPerBlock) * columns;
    const block = blocks[Math.floor(row / rowsPerBlock)];
    if (block !== undefined) features.set(block.subarray(start, start + columns), i * columns);
  });
  return features;
}

const bytesOf = (block: Block): Uint8Array => new Uint8Array(block.buffer, block.byteOffset, block.byteLength);

/** Reads rows from the scratch volume, consecutive ones at once. */
function gatherFromDisk(
  scratch: ScratchFile,
  rows: Int32Array,
  columns: number,
  kind: FeatureKind,
): Float32Array<ArrayBuffer> {
  const features = new Float32Array(rows.length * columns);
  const rowBytes = columns * (kind === 'uint8' ? 1 : 4);
  const maxRun = Math.max(1, Math.floor(RUN_BYTES / rowBytes));
  for (let i = 0; i < rows.length; ) {
    const first = rows[i] as number;
    let run = 1;
    while (run < maxRun && i + run < rows.length && rows[i + run] === first + run) run++;
    const bytes = new Uint8Array(run * rowBytes);
    scratch.read(bytes, first * rowBytes);
    features.set(kind === 'uint8' ? bytes : new Float32Array(bytes.buffer), i * columns);
    i += run;
  }
  return features;
}
