import type { BlendTerms, LentRows, MergeOutcome } from '../../../types.ts';
import { operation } from '../../core/operation.ts';

/** Users of a network do not take part in its strategy. They exchange whole models with a validator, or lend it rows. */
export const userOperations = {
  /** The local weights and age, complete with every strategy. They are compressed only if floats might take more than `maxBytes`. */
  frame: operation<(maxBytes?: number) => Uint8Array>({ keepsWeights: true }),
  /** Merges the weights of such a frame; age and strategy do not change. Never rejects because of its content. */
  blend: operation<(bytes: Uint8Array, terms: BlendTerms) => MergeOutcome>(),
  /** Replaces the local weights and age with those of such a frame, without checking how good they are; rejects with ModelError. */
  adopt: operation<(bytes: Uint8Array) => void>(),
  /** Trains on these rows too, instead of the previous user rows. If it rejects with BadInputError, the previous rows are kept. */
  lend: operation<(rows: LentRows | undefined) => void>(),
};
