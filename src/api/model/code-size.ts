/** How large a Model with code may be, and what each validator needs for it. See ADR 103. */
import { DEFAULT_HISTORY, historyLengthOf } from './history.ts';

const MIB = 1024 * 1024;

/** The most weights that code may exchange. Frozen ones are not sent, and do not count. */
export const MAX_CODE_WEIGHTS = 128 * MIB;

/** Weights are exchanged and stored with 32 bits each. */
const bytesOf = (weights: number): number => 4 * weights;

/** The memory in bytes that a validator needs for one Model with code. That includes the process itself. */
export const codeMemoryBytes = (weights: number): number => 384 * MIB + 7 * bytesOf(weights);

/** The size in bytes of a validator's volume that holds one Model with code, with the earlier versions that `spec` keeps. */
export function codeVolumeBytes(weights: number, spec?: Parameters<typeof historyLengthOf>[0]): number {
  return (12 + (spec === undefined ? DEFAULT_HISTORY : historyLengthOf(spec))) * bytesOf(weights);
}
