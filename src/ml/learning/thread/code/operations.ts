import { ModelError } from '../../../data/errors.ts';
import type { RunEnd } from '../../code-types.ts';
import type { Snapshot } from '../../types.ts';
import type { ExtensionFor } from '../core/feature.ts';
import { operation } from '../core/operation.ts';

/** What only a Model with `code` can do. */
export const codeOperations = {
  /** Gives the code its next round without waiting for it, so that the thread can answer votes meanwhile. `update(1)` takes the result. */
  beginRound: operation<() => void>(),
  /** Writes what `trainedWeights` would give to a new file, and returns its SHA-256 in hex. */
  saveTrained: operation<(file: string) => string>({ keepsWeights: true }),
  /** Measures and checks the result of the run. The code then gets it, and runs the lines after its last round. */
  endRun: operation<(result: Snapshot) => RunEnd>({ movesFirstArgument: true, keepsWeights: true }),
};

/** The handlers of all other models. */
export const withoutCode = (): ExtensionFor<typeof codeOperations> => ({
  handlers: () => ({ beginRound: refuse, saveTrained: refuse, endRun: refuse }),
});

function refuse(): never {
  throw new ModelError('Only a Model with code trains its rounds in a pod.');
}
