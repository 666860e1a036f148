/** Reads nested columns of a Parquet file, by their repetition and definition levels (Melnik et al., 2010). */
import type { SchemaTree } from 'hyparquet';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { type ByteSource, unpackedTooLarge } from '../files/byte-source.ts';
import { safe } from '../safe-text.ts';
import type { ColumnReader, Leaf } from './column-reader.ts';
import { columnTrees, damaged, isListType, metadataOf, type Pass, passOver, readerIn } from './parquet-table.ts';

/** A step from a record towards a value: into a field, or without a name into the current item of a list. */
interface Step {
  readonly name?: string;
  /** The definition level from which it exists. */
  readonly defined: number;
}

interface Path {
  readonly steps: readonly Step[];
  readonly leaf: Leaf;
}

type Container = Record<string | number, unknown>;
type Row = { readonly row: number; readonly record: Container };

/** As for a row of JSON. */
const MAX_ROW_BYTES = 4 * 1024 * 1024;
/** What each step to a value counts, since empty values take time and memory too. */
const STEP_BYTES = 4;
const MAX_DEPTH = 16;

export interface ParquetRecords {
  readonly names: readonly string[];
  /** The rows as JSON would have them. @throws DataError */
  readonly records: (isWanted: (column: string) => boolean) => Generator<Row>;
}

/** @throws DataError */
export function openRecords(source: ByteSource, context: ReadContext): ParquetRecords {
  try {
    const metadata = metadataOf(source);
    const trees = columnTrees(metadata, source.name);
    return {
      names: trees.map(({ element }) => element.name),
      records: (isWanted) => rowsOf(trees, isWanted, passOver(source, metadata, context)),
    };
  } catch (error) {
    throw damaged(error, source.name);
  }
}

/** @param isWrapper whether the node only belongs to the encoding of a list, so that its name means nothing */
function pathsIn(
  { element, children, path }: SchemaTree,
  above: readonly Step[],
  level: number,
  isWrapper = false,
): Path[] {
  if (path.length > MAX_DEPTH) throw new Error('its columns are nested too deeply');
  const isRepeated = element.repetition_type === 'REPEATED';
  const defined = level + (element.repetition_type === 'REQUIRED' ? 0 : 1);
  const steps = [
    ...above,
    ...(isWrapper ? [] : [{ name: element.name, defined }]),
    ...(isRepeated ? [{ defined }] : []),
  ];
  const wraps = children.length === 1 && (isListType(element) || (isWrapper && isRepeated));
  if (children.length > 0) return children.flatMap((child) => pathsIn(child, steps, defined, wraps));
  const lists = steps.filter((step) => !('name' in step));
  return [{ steps, leaf: { element, defined, listed: lists[0]?.defined, depth: lists.length } }];
}

function* rowsOf(trees: readonly SchemaTree[], isWanted: (column: string) => boolean, pass: Pass): Generator<Row> {
  const { source, usage } = pass;
  let [row, total] = [0, 0];
  try {
    const columns = trees
      .flatMap((tree) => pathsIn(tree, [], 0))
      .map((path, chunk) => ({ ...path, chunk, name: path.steps[0]?.name ?? '' }))
      .filter(({ name }) => isWanted(name));
    for (const group of pass.groups) {
      usage.held = 0;
      const readers = columns.map((column) => ({ ...column, reader: readerIn(group, column, pass) }));
      for (const end = row + Number(group.num_rows); row < end; ) {
        row++;
        const record: Container = Object.create(null);
        let bytes = 0;
        for (const { name, steps, reader } of readers) {
          record[name] ??= null;
          if (reader !== undefined) bytes += fill(record, steps, reader, MAX_ROW_BYTES - bytes);
          if (bytes > MAX_ROW_BYTES)
            throw new DataError(
              'DataTooLarge',
              safe`Row ${row} of ${source.name} is longer than 4 MiB. Remove the row.`,
            );
        }
        total += bytes;
        if (total > usage.maxUnpacked) throw unpackedTooLarge(source.name, usage.maxUnpacked);
        yield { row, record };
      }
    }
  } catch (error) {
    throw damaged(error, source.name);
  }
}

/** Puts the values that a leaf has in the next row into the record. @returns their size, which exceeds `maxBytes` if it gave up */
function fill(record: Container, steps: readonly Step[], reader: ColumnReader, maxBytes: number): number {
  // The index of the current item in each list around the value.
  const items: number[] = [];
  let bytes = 0;
  do {
    const { repetition, definition } = reader.nextLevels();
    const value = reader.value();
    items.length = repetition;
    if (repetition > 0) items[repetition - 1] = (items[repetition - 1] ?? 0) + 1;
    let [container, depth] = [record, 0];
    for (const [at, { name, defined }] of steps.entries()) {
      if (definition < defined) break;
      // A name from the file must never reach a prototype.
      if (name === undefined ? !Array.isArray(container) : Object.getPrototypeOf(container) !== null)
        throw new Error('two columns have the same name');
      const [key, next] = [name ?? items[depth++] ?? 0, steps[at + 1]];
      if (next === undefined) container[key] = typeof value === 'bigint' ? Number(value) : value;
      else container[key] ??= next.name === undefined ? [] : Object.create(null);
      container = container[key] as Container;
    }
    bytes += steps.length * STEP_BYTES + String(value).length;
  } while (bytes <= maxBytes && reader.nextLevels().repetition > 0);
  return bytes;
}
