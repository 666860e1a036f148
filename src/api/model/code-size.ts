/** How large a Model with code may be, and what each validator needs for it. See ADR 103. */
import { isAsynchronous, type RoundsSpec } from './common-rounds.ts';
import { DEFAULT_HISTORY, DEFAULT_KEEP } from './history.ts';

const MIB = 1024 * 1024;

/** What the chunks of one version can hold. Frozen weights are not sent, and do not count. */
export const MAX_CODE_WEIGHTS = 16 * 1024 * MIB;

/** What a validator needs before it has any weights, with room for the parts of transfers. */
const PROCESS_BYTES = 320 * MIB;
/** Weights wait on the volume, but their pieces stay in memory until the collector comes: up to so many copies, and at most these bytes. */
const GARBAGE_COPIES = 4;
const MAX_GARBAGE_BYTES = 192 * MIB;
/** The lists of chunks grow with the weights. For example, those of a billion weights take 333 MB. */
const WEIGHTS_PER_BYTE = 3;

/** The two newest checkpoints, and the one that is being written. */
const CHECKPOINTS = 3;
/** The best version if it is not among the newest, the own proposal, and that of another validator. */
const FURTHER_VERSIONS = 3;
/** Common rounds keep so many results, beside the weights of each member. */
const KEPT_RESULTS = 6;
/** In asynchronous rounds: both ends of the last own change, and the start of the next. */
const LATE_COPIES = 3;
const USUAL_VALIDATORS = 4;
/** Chunks leave a twentieth of a volume free, and at least this much. */
const MIN_RESERVE_BYTES = 64 * MIB;

/** The fields of a spec that decide how many copies of the weights are stored. */
export interface StoringSpec extends RoundsSpec {
  readonly versions: { readonly keep?: number | undefined; readonly history?: number | undefined };
}

/** Weights are kept with 32 bits each. */
const bytesOf = (weights: number): number => 4 * weights;

/** The memory in bytes that a validator needs for one Model with code. That includes the process itself. */
export const codeMemoryBytes = (weights: number): number =>
  PROCESS_BYTES +
  Math.min(MAX_GARBAGE_BYTES, GARBAGE_COPIES * bytesOf(weights)) +
  Math.ceil(weights / WEIGHTS_PER_BYTE);

/**
 * The size in bytes of a validator's volume that holds one Model with code: its checkpoints, its versions with their history, and the
 * weights of rounds that wait to be sent or merged.
 * @param validators the number that train it
 */
export function codeVolumeBytes(weights: number, spec?: StoringSpec, validators = USUAL_VALIDATORS): number {
  const { keep = DEFAULT_KEEP, history = DEFAULT_HISTORY } = spec?.versions ?? {};
  const ofRounds = validators + KEPT_RESULTS + (spec && isAsynchronous(spec) ? LATE_COPIES : 0);
  const content = (CHECKPOINTS + keep + FURTHER_VERSIONS + history + ofRounds) * bytesOf(weights);
  return Math.ceil(content + Math.max(content / 16, Math.min(content, MIN_RESERVE_BYTES)));
}
