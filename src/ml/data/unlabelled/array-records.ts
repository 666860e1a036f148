/** Converts the records of NumPy and IDX arrays to instances. */

import { elementsOf } from '../../../lib/codec/index.ts';
import type { OpenArray } from '../arrays/read-records.ts';
import { eachRow } from '../arrays/record-array.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { diskSource } from '../files/byte-source.ts';
import { ScratchFile } from '../files/scratch-file.ts';
import { concat, fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { columnFor } from '../text/column-names.ts';
import { type UnlabelledOptions, type UnlabelledRecord, valuesIn } from './model-inputs.ts';

/**
 * The records go through a scratch file, because arrays can only be read as a whole.
 * @throws DataError if they do not fit the model
 */
export async function* arrayRecords(
  open: OpenArray,
  file: SafeText,
  options: UnlabelledOptions,
  context: ReadContext,
): AsyncGenerator<UnlabelledRecord> {
  const count = valuesIn(options);
  // The last value is the label, if it is wanted and the records have one.
  const values = new Float64Array(count + 1);
  let hasLabels = false;
  const bytes = new Uint8Array(values.buffer);
  const scratch = new ScratchFile(context.scratch, file);
  try {
    await open(async (array) => {
      const { element, name } = array;
      if (element.kind !== 'number') {
        throw new DataError(
          'DataMalformed',
          safe`${name} has text, but records must be numbers. Save the table as a CSV file.`,
        );
      }
      const { shape, labelAt } = layoutOf(array.shape, name, options);
      hasLabels = options.labelled !== undefined && elementsOf(shape.slice(1)) > count;
      await eachRow({ ...array, shape }, context, (view, at, row) => {
        for (let i = 0; i < count; i++) {
          const value = element.get(view, at + (i < labelAt ? i : i + 1));
          if (!Number.isFinite(Math.fround(value))) {
            throw new DataError(
              'DataMalformed',
              safe`Row ${row + 1} of ${name} has ${fromData(value)} in column ${i + 1}, which must be a finite number. Fix or remove the row.`,
            );
          }
          values[i] = value;
        }
        if (hasLabels) values[count] = element.get(view, at + labelAt);
        scratch.append(bytes);
      });
    });
    const stored = diskSource(file, scratch.descriptor, scratch.size);
    for (let row = 0; row * bytes.length < stored.size; row++) {
      bytes.set(stored.read(row * bytes.length, bytes.length));
      const label = hasLabels ? { label: { text: String(values[count]), decimal: 'point' as const } } : {};
      yield { row: row + 1, instance: Array.from(values.subarray(0, count)), ...label };
    }
  } finally {
    scratch.close();
  }
}

/** The shape with the records as its first dimension, and the place of the label; behind the record if there is none. */
function layoutOf(
  shape: readonly number[],
  name: SafeText,
  options: UnlabelledOptions,
): { readonly shape: readonly number[]; readonly labelAt: number } {
  const count = valuesIn(options);
  const sides = shape.slice(1);
  const long = (all: readonly number[]): readonly number[] => all.filter((side) => side > 1);
  // [3, 32, 32] has as many numbers as [32, 32, 3], but in another order.
  const fits = (record: readonly number[]): boolean =>
    elementsOf(record) === count &&
    (long(record).length < 2 ||
      long(options.shape ?? []).length !== long(record).length ||
      long(options.shape ?? []).join() === long(record).join());
  if (shape.length > 0 && fits(sides)) return { shape, labelAt: count };
  if (fits(shape)) return { shape: [1, ...shape], labelAt: count };
  if (sides.length === 1 && sides[0] === count + 1) {
    const { label = 'last', schema, labelled } = options;
    if (labelled?.column !== undefined)
      return {
        shape,
        labelAt: columnFor(labelled.column, '--label', { file: name, names: undefined, width: count + 1 }),
      };
    const place = label === 'first' ? 0 : Number(label) - 1;
    return { shape, labelAt: schema?.labelAt ?? (Number.isInteger(place) && place >= 0 ? place : count) };
  }
  throw new DataError(
    'DataShapeMismatch',
    concat(
      safe`${name} has shape (${notData(shape.join(', '))}), but the model takes records of shape (${notData((options.shape ?? [count]).join(', '))}). `,
      'Save an array with one such record in each row.',
    ),
  );
}
