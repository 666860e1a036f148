import { type DataLimits, DEFAULT_DATA_LIMITS } from '../../ml/data/index.ts';
import { type Charter, jobOf } from '../../network/membership/index.ts';
import type { ModelLimits } from '../model-limits.ts';

const mebibyte = 1024 * 1024;

const DATA_LIMITS: DataLimits = {
  ...DEFAULT_DATA_LIMITS,
  fileBytes: 256 * mebibyte,
  unpackedBytes: 1024 * mebibyte,
  rows: mebibyte,
  scratchBytes: 1024 * mebibyte,
};

/** Undefined for a model that belongs to no job. */
export function jobLimitsOf(charter: Charter | undefined, uid: string): ModelLimits | undefined {
  if (charter?.chain === undefined || jobOf(charter, uid) === undefined) return undefined;
  const { hosts, maxWeights } = charter.chain;
  return { hosts, maxWeights, data: DATA_LIMITS, baseBytes: 1024 * mebibyte };
}
