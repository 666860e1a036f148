/** What columns of codes and of words have in common: effects that are fitted in folds, and that must fit into a version. Pure. */
import type { Dataset } from '../dataset.ts';
import type { SafeText } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';
import type { Rows } from '../split.ts';
import { type Effects, effectCount } from './effects.ts';

/** A training row gets effects from the rows of the other folds, so that its features say nothing about its own label. */
export const FOLDS = 5;
const NUMBER_BYTES = 9;

/** What the effects of a column come from. */
export interface TrainingRows {
  readonly table: Dataset;
  /** The training rows, in their order. */
  readonly rows: Rows;
  /** For each row of the table: its fold, or FOLDS if it is held out. */
  readonly folds: Uint8Array;
  /** Those of a restored version. */
  readonly effects: Effects | undefined;
  /** Whether codes and words of few people may be listed. */
  readonly isPublic: boolean;
  /** The room for the column in a version. */
  readonly maxBytes: number;
}

/** A cell of the shared table or of a validator's own. */
interface ReadCell {
  readonly table: Dataset;
  readonly row: number;
  /** The one feature with which it was read. */
  readonly feature: number;
  /** The fold whose rows must not count; FOLDS for the effects of all training rows. */
  readonly fold: number;
}

export interface FittedColumn {
  /** For the schema of the version. */
  readonly column: SourceColumn;
  /** Writes a feature for each of the column's effects. Absent if it has none. */
  readonly write?: (cell: ReadCell, into: Float32Array, at: number) => void;
  /** What the user should know, given the name of the column. */
  readonly note?: (name: SafeText) => SafeText | undefined;
}

/**
 * The indexes of the most frequent codes or words that fit into a version with their effects, in their order.
 * @param counts the number of training rows of each. Those with none are left out
 */
export function mostFrequent(
  names: readonly string[],
  counts: Int32Array,
  classes: number,
  maxBytes: number,
): number[] {
  const used = [...names.keys()].filter((at) => counts[at] !== 0);
  const kept: number[] = [];
  let bytes = 0;
  for (const at of used.sort((a, b) => (counts[b] as number) - (counts[a] as number))) {
    bytes += Buffer.byteLength(JSON.stringify(names[at])) + effectCount(classes) * NUMBER_BYTES;
    if (bytes > maxBytes) break;
    kept.push(at);
  }
  return kept.sort((a, b) => a - b);
}
