import { isTabular, MAX_ENCODED_FEATURES, settingsOf } from '../../../api/index.ts';
import {
  declaredEncoding,
  declaredFeatures,
  fitEncoding,
  MAX_RAMPS,
  ModelError,
  type Rows,
  type Tables,
} from '../../data/index.ts';
import type { EngineOptions } from './prepared.ts';
import { isVetting } from './vet-tables.ts';

/** For preset tabular, the options with its encoding and its defaults. @throws ModelError */
export function prepareTabular(options: EngineOptions, tables: Tables, train: Rows): EngineOptions {
  const { model } = options;
  if (!isTabular(model.spec)) return options;
  const { batchSize, optimizer } = settingsOf(model.spec);
  const spec = { ...model.spec, learning: { ...model.spec.learning, batchSize, optimizer } };
  return {
    ...options,
    ...(options.encoding === undefined && inputOf(options, tables, train)),
    model: { ...model, spec },
  };
}

/** A Model has a schema or a shared file, so the result never depends on a validator's own rows. */
function inputOf(
  options: EngineOptions,
  { shared, scale }: Tables,
  train: Rows,
): Pick<EngineOptions, 'scaling' | 'encoding'> {
  if (shared.columns > MAX_ENCODED_FEATURES) {
    throw new ModelError(
      `architecture.preset tabular takes at most ${MAX_ENCODED_FEATURES} features, but the data have ${shared.columns}. ` +
        'Leave out columns, or create a Model with preset: mlp.',
    );
  }
  const { model } = options;
  const { schema, partition, users } = model.spec.data;
  const hasOtherRows = partition === 'own' || users !== undefined;
  const input =
    schema === undefined
      ? fitEncoding(shared, train, { scale, hasOtherRows, isPublic: !isVetting(options) })
      : { encoding: declaredEncoding(declaredFeatures(model.spec.data)) };
  const { length } = input.encoding;
  if (length === 0)
    throw new ModelError('All features are constant, so nothing can be learned. Add columns that vary.');
  if (length > MAX_RAMPS)
    throw new ModelError(
      `data.schema has ${length} features and bins, but the limit is ${MAX_RAMPS}. List fewer bins.`,
    );
  return input;
}
