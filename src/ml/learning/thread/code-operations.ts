import { ModelError } from '../../data/errors.ts';
import type { RunEnd } from '../code-types.ts';
import type { Snapshot } from '../types.ts';
import type { ExtensionFor } from './core/feature.ts';
import { operation } from './core/operation.ts';

/** What only a Model with `code` can do. */
export const codeOperations = {
  /** Moves what `trainedWeights` would give to a new file on the same volume, and returns its SHA-256 in hex. It is not for small weights. */
  saveTrained: operation<(file: string) => string>({ keepsWeights: true }),
  /** Measures and checks the result of the run. The code then gets it, and runs the lines after its last round. */
  endRun: operation<(result: Snapshot) => RunEnd>({ keepsWeights: true }),
};

/** The handlers of all other models. */
export const withoutCode = (): ExtensionFor<typeof codeOperations> => ({
  handlers: () => ({ saveTrained: refuse, endRun: refuse }),
});

function refuse(): never {
  throw new ModelError('Only a Model with code trains its rounds in a pod.');
}
