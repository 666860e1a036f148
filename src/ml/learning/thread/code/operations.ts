import { ModelError } from '../../../data/errors.ts';
import type { RunEnd } from '../../code-types.ts';
import type { Snapshot } from '../../types.ts';
import type { ExtensionFor } from '../core/feature.ts';
import { operation } from '../core/operation.ts';

/** What only a Model with `code` can do. See ADR 112. */
export const codeOperations = {
  /** Gives the code its next round without waiting for it, so that the thread can answer votes meanwhile. `update(1)` takes the result. */
  beginRound: operation<() => void>(),
  /** In common rounds, writes what `trainedWeights` would give to a new file, and returns its SHA-256 in hex. */
  saveTrained: operation<(file: string) => string>({ keepsWeights: true }),
  /** A frame with what the round has changed in the settled weights. A receiver adds that to its own settled weights. */
  change: operation<() => Uint8Array>(),
  /**
   * Merges a frame of this round once more, without judging it. The first call has the share 1. Validators that repeat the same frames in
   * the same order get the same bits. It does nothing in a round in which the guard has clipped weights.
   */
  mergeAgain: operation<(bytes: Uint8Array, share: number) => void>({ movesFirstArgument: true }),
  /** Measures and checks the result of the run. With `isCommon`, the code then gets it, and runs the lines after its last round. */
  endRun: operation<(result: Snapshot, isCommon: boolean) => RunEnd>({ movesFirstArgument: true, keepsWeights: true }),
};

/** The handlers of all other models. */
export const withoutCode = (): ExtensionFor<typeof codeOperations> => ({
  handlers: () => ({ beginRound: refuse, saveTrained: refuse, change: refuse, mergeAgain: refuse, endRun: refuse }),
});

function refuse(): never {
  throw new ModelError('Only a Model with code trains its rounds in a pod.');
}
