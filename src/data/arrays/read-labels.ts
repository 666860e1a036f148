import { type Classes, ClassNames } from '../class-names.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { TableSchema } from '../schema.ts';
import { eachRow, type RecordArray } from './record-array.ts';

/** What is known about the classes. */
export interface Labelling {
  /** Number of classes; by default, it is inferred from the labels. */
  readonly classes?: number | undefined;
  /** Columns and classes of the model's table, if this is a different table. */
  readonly schema?: TableSchema | undefined;
}

/** The labels of an array, one for each record, and the names of their classes. */
export interface ArrayLabels extends Omit<Classes, 'relabelled'> {
  readonly values: Int32Array;
  /** Name of the array or its file, for messages. */
  readonly name: string;
}

/** Collects labels, and determines their classes after all were read. */
export const classNamesOf = (file: string, { classes, schema }: Labelling): ClassNames =>
  new ClassNames({
    file,
    classes,
    names: schema?.classes,
    mayBeNumbers: schema?.image !== undefined,
    areNumbers: schema !== undefined && schema.classes === undefined,
  });

/** @throws DataError if the array is not a list of labels */
export async function readLabels(array: RecordArray, labelling: Labelling, context: ReadContext): Promise<ArrayLabels> {
  const { shape, name, element } = array;
  const [rows = 0, ...rest] = shape;
  if (shape.length === 0 || rest.some((side) => side !== 1)) {
    throw new DataError(
      'DataShapeMismatch',
      `${name} has shape (${shape.join(', ')}), but labels must be one number or name for each record. ` +
        'If they are one-hot, save numpy.argmax(labels, axis=1).',
    );
  }
  checkRows(rows, name, context);
  const names = classNamesOf(name, labelling);
  const ids = new Int32Array(rows);
  await eachRow(array, context, (view, at, row) => {
    ids[row] = names.add(String(element.get(view, at)).trim(), row + 1);
  });
  const { relabelled, ...classes } = names.finish();
  return { ...classes, name, values: ids.map((id) => relabelled[id] ?? 0) };
}

/** To be called before memory is allocated for the rows. @throws DataError if there are more than allowed */
export function checkRows(rows: number, name: string, { limits }: ReadContext): void {
  if (rows <= limits.rows) return;
  throw new DataError(
    'DataTooLarge',
    `${name} has ${rows} records, but the limit is ${limits.rows}. Use fewer records.`,
  );
}
