import { type OwnReading, ownFileOf } from '../../../../api/index.ts';
import { defined } from '../../../../lib/base/index.ts';
import {
  type LoadedFile,
  loadLocalData,
  loadOwnUpload,
  ownFingerprint,
  type SourceContext,
} from '../../../../ml/data/index.ts';
import type { TrainingModel } from '../../../../network/membership/index.ts';
import type { ValidatorOptions } from '../../../context/options.ts';

/** Where a validator's own data for one model are. */
export interface OwnSource {
  readonly reading: OwnReading | undefined;
  /** Changes whenever the files may have changed. */
  mark(): Promise<string>;
  /** @throws DataError */
  load(context: SourceContext): Promise<LoadedFile>;
}

export type OwnSourceOptions = Partial<Pick<ValidatorOptions, 'name' | 'ownData' | 'ownReading'>>;

/** Lets an upload be opened that was sent with a mapping. */
function withMapping(context: SourceContext): SourceContext {
  const { uploads } = context;
  if (uploads === undefined) return context;
  return { ...context, uploads: (cid, file, options) => uploads(cid, file, { ...options, hasMapping: true }) };
}

/** The file that the Model names for this validator, or else that of its ValidatorNode. Undefined if it has none or needs none. */
export function ownSourceOf(
  model: TrainingModel,
  { name, ownData, ownReading }: OwnSourceOptions,
): OwnSource | undefined {
  const { data } = model.spec;
  const labels = data.labels?.file;
  const given = ownFileOf(data, name);
  if (given !== undefined) {
    const { cid, label, dialect, mapping } = given;
    const fix = `Send it: murmur own-data ${model.name} FILE --validator ${name}`;
    return {
      reading: defined({ label, dialect, mapping }),
      mark: async () => cid,
      load: (context) => loadOwnUpload(cid, labels, fix, mapping === undefined ? context : withMapping(context)),
    };
  }
  if (data.partition !== 'own' || ownData === undefined) return undefined;
  const fix = 'Put the file into the volume in spec.data of the ValidatorNode.';
  return {
    reading: ownReading,
    mark: () => ownFingerprint(ownData, labels),
    load: (context) => loadLocalData(ownData, labels, fix, context),
  };
}
