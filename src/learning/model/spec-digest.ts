import { createHash } from 'node:crypto';
import type { TrainingSpec } from '../../api/index.ts';
import { encode } from '../../codec/index.ts';
import { withoutAccess } from './description.ts';

/** The digest of a spec in the manifests of its versions. It covers the parts that define training. */
export function specSha256Of(spec: Pick<TrainingSpec, 'task' | 'architecture' | 'data' | 'learning'>): string {
  // `probe` only repeats whether there is a source.
  const { probe, ...data } = spec.data;
  // The baseline is a local choice that changes no version.
  const { baseline, ...learning } = spec.learning;
  return sha256OfJson({ task: spec.task, architecture: withoutAccess(spec.architecture), data, learning });
}

/** SHA-256 of the DAG-CBOR of a JSON value, which does not depend on the order of fields. */
export const sha256OfJson = (value: unknown): string =>
  createHash('sha256')
    .update(encode(JSON.parse(JSON.stringify(value))))
    .digest('hex');
