import { createHash } from 'node:crypto';
import { type TrainingSpec, viewOf } from '../../../api/index.ts';
import { encode } from '../../../lib/codec/index.ts';

/** The digest of a spec in the manifests of its versions. It covers the parts that define training. */
export const specSha256Of = (spec: Pick<TrainingSpec, 'task' | 'architecture' | 'data' | 'learning'>): string =>
  sha256OfJson(viewOf(spec, 'training'));

/** The digest of what defines the validation loss, if rows are split by position. */
export function validationSha256Of(spec: TrainingSpec): string {
  const { data: reading, learning, ...others } = viewOf(spec, 'validation');
  return sha256OfJson({ reading, ...learning, ...others });
}

/** SHA-256 of the DAG-CBOR of a JSON value, which does not depend on the order of fields. */
export const sha256OfJson = (value: unknown): string =>
  createHash('sha256')
    .update(encode(JSON.parse(JSON.stringify(value))))
    .digest('hex');
