import { DataError, Sample, type Scaling, type Tables } from '../../data/index.ts';
import { DpSgd } from '../privacy/dp-sgd.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import type { LearnableModelSpec } from '../spec.ts';

/**
 * DP-SGD on the validator's own rows; undefined without `learning.privacy`.
 * @throws DataError if one private row could change how others are encoded; RangeError if the spec was not validated
 */
export function dpSgdOf(
  { learning: { privacy, batchSize } }: LearnableModelSpec,
  { clipping: trainer, layout }: Compiled,
  { shared, own }: Tables,
  scaling: Scaling,
): DpSgd | undefined {
  if (privacy === undefined) return undefined;
  if (trainer === undefined || own === undefined) throw new RangeError('This model cannot use learning.privacy.');
  const isFitted = own.schema?.columns.some(
    ({ kind, fill, origin }) => kind !== 'number' || (fill ?? origin) !== undefined,
  );
  if (shared.schema === undefined && (isFitted === true || own.schema?.classes !== undefined)) {
    throw new DataError(
      'DataShapeMismatch',
      "With learning.privacy, categories, classes and fill values must not be inferred from the validator's own data. " +
        'Make data.source a table with the same columns, or set data.schema.',
    );
  }
  const all = Int32Array.from({ length: own.rows }, (_, row) => row);
  return new DpSgd({ privacy, trainer, size: layout.size, batchSize, rows: new Sample(own, all, scaling) });
}
