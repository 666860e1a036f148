/** Reads the labels of images from a table that has a column of file names. */

import path from 'node:path';
import { DataError } from '../errors.ts';
import { shownPath } from '../files/shown-path.ts';
import { labelReader, type ReadLabels } from '../label-reader.ts';
import { fromData, notData, type SafeText, safe } from '../safe-text.ts';
import type { CellTable } from '../text/cell-table.ts';
import type { TableRecord } from '../text/cells.ts';
import { columnFor, indexOfColumn } from '../text/column-names.ts';
import type { CsvOptions } from '../text/csv.ts';
import { isMissing, plainNumber } from '../text/values.ts';
import { shownName } from '../typed/typed-table.ts';
import { type ImageIndex, PNG_OR_JPEG } from './image-index.ts';

export interface ImageLabels {
  /** The label of each image that has one, by its path. Classes are provisional: see `relabelled`. */
  readonly byPath: ReadonlyMap<string, number>;
  readonly labels: ReadLabels;
}

const USUAL_LABELS = ['label', 'class', 'target', 'y'];
/** Rows and columns in which file names are looked for. */
const SAMPLE_SIZE = 200;

/**
 * @param location path of the table among the images; empty if it is elsewhere
 * @returns undefined if no column names images, or if there is no other column
 * @throws DataError that names the row and the fix
 */
export async function readLabelTable(
  table: CellTable,
  location: string,
  images: ImageIndex,
  wanted: CsvOptions,
): Promise<ImageLabels | undefined> {
  const { name: file, dialect } = table;
  // The images of train.csv are often in a folder train beside it.
  const { dir, name } = path.posix.parse(location === '' ? file : location);
  const folders = location === '' ? [name, ''] : [`${dir}/${name}`, dir];
  const find = (cell = ''): readonly string[] => images.find(cell, folders);
  const head = table.head.filter(({ cells }) => cells.filter(Boolean).length > 1).slice(0, SAMPLE_SIZE);
  const [first] = head;
  const fileAt = fileColumn(head, find);
  if (first === undefined || fileAt === undefined) return undefined;
  const cell = first.cells[fileAt] ?? '';
  const isName = find(cell).length === 0 && !PNG_OR_JPEG.test(cell) && Number.isNaN(plainNumber(cell));
  const hasHeader = table.hasNames || (wanted.dialect?.header ?? (isName ? 'present' : 'absent')) === 'present';
  const names = hasHeader ? first.cells : undefined;
  const labelAt = labelColumn({ file, names, width: first.cells.length }, fileAt, wanted);
  const reader = labelReader(file, wanted, { decimal: dialect.decimal, isNamed: true });
  const byPath = new Map<string, number>();
  let dropped = 0;
  for await (const records of table.records()) {
    for (const { cells, row } of records) {
      if (row < first.row + (hasHeader ? 1 : 0) || cells.every((one) => one === '')) continue;
      const [shown, label] = [shownName(cells[fileAt] ?? ''), cells[labelAt] ?? ''];
      const wrong = (what: SafeText) => new DataError('DataMalformed', safe`Row ${row} of ${file} ${what}`);
      if (cells.slice(first.cells.length).some(Boolean)) {
        throw wrong(
          safe`has ${cells.length} columns, but row ${first.row} has ${first.cells.length}. Fix or remove the row.`,
        );
      }
      const [image, other] = find(cells[fileAt]);
      if (image === undefined || (isMissing(label) && !isClass(label, wanted))) {
        const what =
          image === undefined
            ? safe`names "${fromData(shown)}", but there is no such image`
            : safe`has no label for ${fromData(shown)}`;
        if (wanted.missing !== 'drop') throw wrong(safe`${what}. Fix or remove the row, or set data.missing to drop.`);
        dropped++;
        continue;
      }
      if (other !== undefined) {
        throw wrong(
          safe`names "${fromData(shown)}", which can be ${shownPath(image)} or ${shownPath(other)}. Write its whole path.`,
        );
      }
      const value = reader.add(label, row);
      if ((byPath.get(image) ?? value) !== value) {
        throw wrong(safe`has another label for ${fromData(shown)} than a row above. Give each image one label.`);
      }
      byPath.set(image, value);
    }
  }
  if (byPath.size === 0) return undefined;
  const labels = reader.finish();
  const shownColumn = (at: number): string => shownName(names?.[at] || String(at + 1));
  const notes = [
    safe`The labels are in column ${fromData(shownColumn(labelAt))} of ${file}, and the names of the images in column ${fromData(shownColumn(fileAt))}.`,
    ...table.notes,
    ...labels.notes,
    ...(dropped === 0 ? [] : [safe`Rows without an image or a label are left out: ${dropped}.`]),
  ];
  return { byPath, labels: { ...labels, notes } };
}

const isClass = (label: string, { schema }: CsvOptions): boolean => schema?.classes?.includes(label) === true;

/** The column that names the most images. Labels such as 0 and 1 can be names of images too, but of few. */
function fileColumn(head: readonly TableRecord[], find: (cell?: string) => readonly string[]): number | undefined {
  const scores = (head[0]?.cells ?? []).slice(0, SAMPLE_SIZE).map((name, at) => {
    const found = head.map(({ cells }) => cells[at] ?? '').filter((cell) => find(cell).length > 0);
    const count = new Set(found).size;
    // A column without a name is the index of pandas.
    return found.some((cell) => PNG_OR_JPEG.test(cell)) ? count + SAMPLE_SIZE : name === '' ? count / 2 : count;
  });
  const best = Math.max(0, ...scores);
  return best === 0 ? undefined : scores.indexOf(best);
}

function labelColumn(columns: Parameters<typeof columnFor>[2], fileAt: number, { label }: CsvOptions): number {
  const { file, names = [], width } = columns;
  const last = fileAt === width - 1 ? width - 2 : width - 1;
  if (label === 'last') return last;
  if (label === undefined) {
    return USUAL_LABELS.map((name) => indexOfColumn(names, name)).find((at) => at >= 0 && at !== fileAt) ?? last;
  }
  const at = columnFor(label, 'data.label', columns);
  if (at !== fileAt) return at;
  throw new DataError(
    'DataMalformed',
    safe`Column "${notData(label)}" of ${file} has the names of the images, but data.label is set to it. Set data.label to the column with the labels.`,
  );
}
