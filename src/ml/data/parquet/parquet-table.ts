/** Reads a Parquet file as a table (https://parquet.apache.org/docs/file-format/). */

import type { FileMetaData, RowGroup, SchemaElement, SchemaTree } from 'hyparquet';
import { parquetMetadata, parquetSchema } from 'hyparquet/src/metadata.js';
import { z } from 'zod';
import { errorMessage } from '../../../lib/base/index.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError, ImageColumnError } from '../errors.ts';
import { type ByteSource, storedSize, unpackedTooLarge } from '../files/byte-source.ts';
import { unpackedLimit } from '../files/limits.ts';
import { concat, fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { type NamesClasses, UNUSED_CLASS_NAMES } from '../typed/class-labels.ts';
import {
  checkWidth,
  type IsIgnored,
  itemNames,
  nestedColumn,
  shownName,
  type TypedRow,
  type TypedTable,
  unevenList,
  type Value,
} from '../typed/typed-table.ts';
import { readerOf, skipStruct, withTimeLimit } from './bounds.ts';
import { CODECS, ColumnReader, type Leaf, type Usage } from './column-reader.ts';
import { classLabelsOf, isFileColumn } from './features.ts';
import { timeUnitsOf } from './time-units.ts';
import { isSupported } from './values.ts';

/** A column of the table. */
interface Column {
  readonly name: string;
  /** Index of its chunk in each row group. */
  readonly chunk: number;
  /** Absent if the column is ignored. */
  readonly leaf: Leaf | undefined;
  /** For lists: the number of items in each. */
  readonly length?: number;
  /** The names that are read in place of its numbers. */
  readonly classes?: readonly string[] | undefined;
}

/** The length of the metadata, and PAR1. */
const TRAILER_BYTES = 8;
const MAX_METADATA_BYTES = 16 * 1024 * 1024;
/** The estimate of `skipStruct`. The decoder holds about twice as much. */
const MAX_METADATA_HEAP_BYTES = 64 * 1024 * 1024;
const UNNAMED_INDEX = /^__index_level_\d+__$/;

/** A list column becomes one column for each item. Rows are counted from 1. @throws DataError */
export function openParquet(
  source: ByteSource,
  isIgnored: IsIgnored,
  context: ReadContext,
  namesClasses?: NamesClasses,
): TypedTable {
  const { name: file } = source;
  try {
    const metadata = metadataOf(source);
    const pass = (): Pass => passOver(source, metadata, context);
    const all = columnsOf(metadata, isIgnored, file);
    const measuring = pass();
    const classLabels = classLabelsOf(metadata);
    let width = 0;
    const columns = all
      .filter(({ name }) => !UNNAMED_INDEX.test(name))
      .map((column): Column => {
        const isList = column.leaf?.listed !== undefined;
        const length = isList ? listLength(column, measuring, context) : 1;
        width += length;
        checkWidth(width, file, context);
        if (isList) return { ...column, length };
        const classes = classLabels.get(column.name);
        return classes && namesClasses?.(column.name, classes) ? { ...column, classes } : column;
      });
    const hasUnusedNames =
      namesClasses && columns.some(({ name, leaf, classes }) => leaf && !classes && classLabels.has(name));
    const { maxUnpacked } = measuring.usage;
    if (measuring.rows * width > maxUnpacked) throw unpackedTooLarge(file, maxUnpacked);
    const timeUnits = [
      ...timeUnitsOf(
        metadata,
        parquetSchema(metadata).children.map(({ element }) => element),
      ),
    ];
    return {
      names: columns.flatMap(({ name, length }) => (length === undefined ? name : itemNames(name, length))),
      notes: [
        ...(columns.length < all.length ? [safe`The index that pandas saved without a name is left out.`] : []),
        ...(hasUnusedNames ? [UNUSED_CLASS_NAMES] : []),
      ],
      timeUnits: new Map(timeUnits.filter(([name]) => !isIgnored(name))),
      rows: () => [rowsOf(columns, pass())],
    };
  } catch (error) {
    throw damaged(error, file);
  }
}

export function metadataOf(source: ByteSource): FileMetaData {
  const { name, size } = source;
  const trailer = source.read(Math.max(0, size - TRAILER_BYTES), TRAILER_BYTES);
  if (trailer.toString('latin1', 4) !== 'PAR1') {
    throw new DataError(
      'DataTruncated',
      safe`${name} is an incomplete Parquet file: its end is missing. Copy it again.`,
    );
  }
  const length = trailer.readUInt32LE(0) + TRAILER_BYTES;
  if (length > size) throw new Error('its metadata are longer than the file');
  const bytes = length > MAX_METADATA_BYTES ? undefined : source.read(size - length, length);
  if (bytes === undefined || skipStruct(readerOf(bytes)) > MAX_METADATA_HEAP_BYTES) {
    throw new DataError(
      'DataTooLarge',
      safe`The metadata of ${name} do not fit into memory. Save it with fewer row groups, or with fewer columns.`,
    );
  }
  // Statistics are not needed, and JSON or shapes in them could take any amount of memory.
  const parsers = { jsonFromBytes: () => null, geometryFromBytes: () => null, geographyFromBytes: () => null };
  return withTimeLimit(() => parquetMetadata(bytes, { geoparquet: false, parsers }));
}

export function columnTrees(metadata: FileMetaData, file: SafeText): readonly SchemaTree[] {
  // Each node of the tree has a copy of its path.
  if (metadata.schema.filter(({ num_children: children }) => children).length ** 2 > MAX_METADATA_BYTES) {
    throw new DataError('DataTooLarge', safe`${file} has too many nested columns. Save it without them.`);
  }
  return parquetSchema(metadata).children;
}

export const leavesIn = ({ children }: SchemaTree): number =>
  children.length === 0 ? 1 : children.reduce((sum, child) => sum + leavesIn(child), 0);

/** The columns in the order of CSV: pandas saves the index last in Parquet, but first in CSV. */
function columnsOf(metadata: FileMetaData, isIgnored: IsIgnored, file: SafeText): readonly Column[] {
  let next = 0;
  const columns = columnTrees(metadata, file).map((tree): Column => {
    const { name } = tree.element;
    const chunk = next;
    next += leavesIn(tree);
    return { name, chunk, leaf: isIgnored(name) ? undefined : leafOf(tree, file) };
  });
  const index = new Set(indexColumns(metadata));
  return [...columns.filter(({ name }) => index.has(name)), ...columns.filter(({ name }) => !index.has(name))];
}

const pandasMetadata = z.object({ index_columns: z.array(z.unknown()) });
const MAX_PANDAS_CHARACTERS = 2 * 1024 * 1024;

function indexColumns({ key_value_metadata: pairs }: FileMetaData): readonly unknown[] {
  const text = pairs?.find(({ key }) => key === 'pandas')?.value;
  if (text === undefined || text.length > MAX_PANDAS_CHARACTERS) return [];
  return pandasMetadata.safeParse(JSON.parse(text)).data?.index_columns ?? [];
}

export const isListType = (element: SchemaElement): boolean =>
  element.converted_type === 'LIST' || element.logical_type?.type === 'LIST';

function leafOf(tree: SchemaTree, file: SafeText): Leaf {
  const { name } = tree.element;
  if (isFileColumn(tree))
    throw new ImageColumnError(
      name,
      safe`Column "${notData(shownName(name))}" of ${file} has files, which cannot be features. Add its name to data.ignore.`,
    );
  if (tree.children.length > 0 && !isListType(tree.element)) throw nestedColumn(name, file);
  let defined = 0;
  let listed: number | undefined;
  for (let node = tree; ; ) {
    const { element, children } = node;
    const isRepeated = element.repetition_type === 'REPEATED';
    if (children.length > 1 || node.path.length > 3 || (isRepeated && listed !== undefined)) {
      throw nestedColumn(name, file);
    }
    if (element.repetition_type !== 'REQUIRED') defined++;
    if (isRepeated) listed = defined;
    if (children[0] !== undefined) node = children[0];
    else if (isSupported(element)) return { element, defined, listed };
    else {
      throw new DataError(
        'DataMalformed',
        concat(
          safe`Column "${notData(shownName(name))}" of ${file} has values of type ${element.logical_type?.type ?? element.converted_type ?? element.type}, `,
          'which cannot be features. Add its name to data.ignore.',
        ),
      );
    }
  }
}

/** One pass over the rows. */
export interface Pass {
  readonly source: ByteSource;
  readonly groups: readonly RowGroup[];
  readonly rows: number;
  readonly usage: Usage;
}

export function passOver(source: ByteSource, metadata: FileMetaData, { limits }: ReadContext): Pass {
  const groups = metadata.row_groups.filter(({ num_rows: rows }) => rows > 0);
  const rows = groups.reduce((sum, group) => sum + Number(group.num_rows), 0);
  if (rows > limits.rows)
    throw new DataError(
      'DataTooLarge',
      safe`${source.name} has more than ${limits.rows} rows, the limit. Use fewer rows.`,
    );
  return {
    source,
    groups,
    rows,
    usage: { maxUnpacked: unpackedLimit(storedSize(source), limits), unpacked: 0, held: 0 },
  };
}

export function readerIn(group: RowGroup, { chunk, leaf }: Column, { source, usage }: Pass): ColumnReader | undefined {
  if (leaf === undefined) return undefined;
  const metadata = group.columns[chunk]?.meta_data;
  if (metadata === undefined) throw new Error('a column is missing or encrypted');
  if (CODECS.includes(metadata.codec)) return new ColumnReader(source, leaf, metadata, usage);
  throw new DataError(
    'DataFormatUnknown',
    safe`${source.name} is compressed with ${metadata.codec ?? 'an unknown codec'}, which cannot be read. Save it with snappy, gzip, zstd or brotli.`,
  );
}

/** The length of the first list of a column that is not empty; 1 if there is none. */
function listLength(column: Column, pass: Pass, { limits }: ReadContext): number {
  const { usage } = pass;
  for (const group of pass.groups) {
    usage.held = 0;
    const reader = readerIn(group, column, pass);
    for (let row = 0, rows = Number(group.num_rows); row < rows; row++) {
      const length = reader?.list(limits.columns + 1).length ?? 0;
      if (length > 0) return length;
      if (++usage.unpacked > usage.maxUnpacked) throw unpackedTooLarge(pass.source.name, usage.maxUnpacked);
    }
  }
  return 1;
}

function* rowsOf(columns: readonly Column[], pass: Pass): Generator<TypedRow> {
  const { name: file } = pass.source;
  let row = 0;
  try {
    for (const group of pass.groups) {
      pass.usage.held = 0;
      const readers = columns.map((column) => readerIn(group, column, pass));
      for (const end = row + Number(group.num_rows); row < end; ) {
        row++;
        const values: Value[] = [];
        columns.forEach(({ name, length, classes }, i) => {
          if (length === undefined) {
            const value = readers[i]?.value() ?? null;
            values.push(classes === undefined ? value : classOf(value, classes));
            return;
          }
          const items = readers[i]?.list(length + MAX_COUNTED_ITEMS) ?? [];
          if (items.length !== length && items.length > 0) throw unevenList(row, file, name, items.length, length);
          for (let at = 0; at < length; at++) values.push(items[at] ?? null);
        });
        yield { row, values };
      }
    }
  } catch (error) {
    throw damaged(error, file);
  }
}

/** -1 stands for a row without a label. */
const classOf = (value: Value, names: readonly string[]): Value =>
  value === null || Number(value) === -1 ? null : (names[Number(value)] ?? value);

/** A list that is too long is counted up to this many further items, for the message. */
const MAX_COUNTED_ITEMS = 100_000;

export function damaged(error: unknown, file: SafeText): DataError {
  if (error instanceof DataError) return error;
  return new DataError(
    'DataMalformed',
    safe`${file} is a damaged Parquet file (${fromData(shownName(errorMessage(error)))}). Save or copy it again.`,
    { cause: error },
  );
}
