import type { Architecture } from '../../../api/index.ts';
import { originsOf, type Scaling, type TableSchema, type Tables } from '../../data/index.ts';
import type { ModelInput, TargetScaling } from '../types.ts';

/** Describes the records and labels that a learner takes. @param isRestored whether `from` is a pulled version */
export function modelInputOf(
  { shared, own }: Tables,
  { from, ...architecture }: Architecture,
  scaling: Scaling,
  targetScaling: TargetScaling | undefined,
  isRestored: boolean,
): ModelInput {
  const { shape, schema, classes, notes = [] } = shared;
  const { factor } = scaling;
  const offset = offsetsOf(scaling, schema);
  const [one = 1] = factor;
  const isUniform = offset.every((value) => value === 0) && factor.every((value) => value === one);
  const ownNotes = own?.notes ?? [];
  const { layers } = architecture;
  const arranged = {
    // The layers of a model.json reshape flat rows themselves.
    ...(shape.length > 1 && (from === undefined || isRestored) && { shape }),
    ...(from !== undefined && (layers === undefined ? { architecture } : { layers })),
  };
  return {
    columns: offset.length,
    classes,
    ...arranged,
    scaling: isUniform ? { factor: one } : { factor: [...factor], offset },
    ...(targetScaling === undefined ? {} : { targetScaling }),
    ...(hasMeaning(schema) ? { schema } : {}),
    ...(notes.length === 0 ? {} : { notes }),
    ...(ownNotes.length === 0 ? {} : { ownNotes }),
  };
}

/** What is subtracted from numbers as the file has them: what the table has subtracted already counts too. */
function offsetsOf({ offset }: Scaling, schema: TableSchema | undefined): readonly number[] {
  const origins = originsOf(schema);
  return [...offset].map((value, i) => value + (origins?.[i] ?? 0));
}

/** Whether a schema says more than that there are numbers. */
const hasMeaning = (schema: TableSchema | undefined): boolean =>
  schema !== undefined &&
  (schema.classes !== undefined ||
    schema.labelUnit !== undefined ||
    schema.columns.some(
      ({ name, kind, origin, fill }) =>
        name !== undefined || kind !== 'number' || origin !== undefined || fill !== undefined,
    ));
