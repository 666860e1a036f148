/** Images that are cells of a Parquet table. They are read like files beside a table of labels, and are named after their rows. */
import type { ReadContext } from '../dataset.ts';
import { ImageColumnError } from '../errors.ts';
import { mayBeTable } from '../files/archived-table.ts';
import { isArchive } from '../files/file-format.ts';
import { GIVEN_SETS } from '../given-split.ts';
import { joinParts } from '../parts/join-parts.ts';
import { type PartsOptions, type TableParts, tablePartsIn } from '../parts/table-parts.ts';
import { mapRecords } from '../text/cell-table.ts';
import type { OpenOptions } from '../typed/open-table.ts';
import type { ImageSource } from './image-files.ts';

interface EmbeddedOptions extends OpenOptions, Pick<PartsOptions, 'choose'> {
  /** Default: those that `choose` takes from the source. */
  readonly parts?: TableParts | undefined;
}

/** Images are decoded by their content, whatever this extension says. */
const pathOf = (row: number, set: string | undefined): string => `${set === undefined ? '' : `${set}/`}row-${row}.png`;

/** The source with the images of its table; undefined if it has no such table. @throws DataError */
export async function withEmbeddedImages(
  source: ImageSource,
  options: EmbeddedOptions,
  context: ReadContext,
): Promise<ImageSource | undefined> {
  const parts = options.parts ?? (await partsOf(source, options, context));
  const column = parts && (await imageColumnOf(parts, options));
  if (parts === undefined || column === undefined) return undefined;
  const isIgnored = (name: string): boolean => name === column || options.isIgnored?.(name) === true;
  const table = await joinParts(parts, { ...options, format: 'parquet', isIgnored });
  const at = table.head[0]?.cells.indexOf(column) ?? 0;
  const setOf = (row: number) => Object.entries(GIVEN_SETS).find(([, set]) => set === table.setOf?.(row))?.[0];
  const labels = mapRecords(
    table,
    ({ row, cells }) => ({ row, cells: row === 0 ? cells : cells.with(at, pathOf(row, setOf(row))) }),
    {},
  );
  const { filesInColumn } = await import('../parquet/parquet-files.ts');
  const files = async function* () {
    let row = 0;
    for await (const part of parts.each()) {
      for (const content of filesInColumn(part.source, column, part.context)) {
        const bytes = async function* () {
          yield content;
        };
        yield { path: pathOf(++row, part.set), size: content.length, isFolder: false, bytes };
      }
    }
  };
  return { ...source, embedded: { labels, files } };
}

async function partsOf(
  source: ImageSource,
  options: PartsOptions,
  context: ReadContext,
): Promise<TableParts | undefined> {
  if (!('folder' in source) && source.read(0, 4).toString() === 'PAR1') {
    const each = async function* () {
      yield { path: '', source, context };
    };
    return { name: source.name, notes: [], unused: [], each };
  }
  if (!('folder' in source) && !(await isArchive(source, context))) return undefined;
  return tablePartsIn(source, { ...options, mayBeImages: true, collect: mayBeTable }, context);
}

async function imageColumnOf(parts: TableParts, { isIgnored = () => false }: OpenOptions): Promise<string | undefined> {
  for await (const { source, context } of parts.each()) {
    try {
      if (source.read(0, 4).toString() === 'PAR1')
        (await import('../parquet/parquet-table.ts')).openParquet(source, isIgnored, context);
      break;
    } catch (error) {
      if (error instanceof ImageColumnError) return error.column;
      throw error;
    }
  }
  return undefined;
}
