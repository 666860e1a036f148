import { type Labels, newLabels, type ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { type LabelOptions, labelReader, type ReadLabels } from '../label-reader.ts';
import { concat, notData, type SafeText, safe } from '../safe-text.ts';
import { eachRow, type RecordArray } from './record-array.ts';

/** The labels of an array, one for each record, and the names of their classes. */
export interface ArrayLabels extends Omit<ReadLabels, 'relabelled'> {
  readonly values: Labels;
  /** Name of the array or its file, for messages. */
  readonly name: SafeText;
}

/** @throws DataError if the array is not a list of labels */
export async function readLabels(
  array: RecordArray,
  labelling: LabelOptions,
  context: ReadContext,
): Promise<ArrayLabels> {
  const { shape, name, element } = array;
  const [rows = 0, ...rest] = shape;
  if (shape.length === 0 || rest.some((side) => side !== 1)) {
    throw new DataError(
      'DataShapeMismatch',
      concat(
        safe`${name} has shape (${notData(shape.join(', '))}), but labels must be one number or name for each record. `,
        labelling.task === 'regression'
          ? 'A model predicts one quantity: save one column of the labels.'
          : 'If they are one-hot, save numpy.argmax(labels, axis=1).',
      ),
    );
  }
  checkRows(rows, name, context);
  const names = labelReader(name, labelling);
  const ids = newLabels(labelling.task, rows);
  await eachRow(array, context, (view, at, row) => {
    ids[row] = names.add(String(element.get(view, at)).trim(), row + 1);
  });
  const { relabelled, ...classes } = names.finish();
  return { ...classes, name, values: relabelled === undefined ? ids : ids.map((id) => relabelled[id] ?? 0) };
}

/** To be called before memory is allocated for the rows. @throws DataError if there are more than allowed */
export function checkRows(rows: number, name: SafeText, { limits }: ReadContext): void {
  if (rows <= limits.rows) return;
  throw new DataError(
    'DataTooLarge',
    safe`${name} has ${rows} records, but the limit is ${limits.rows}. Use fewer records.`,
  );
}
