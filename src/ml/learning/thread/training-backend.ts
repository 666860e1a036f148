import { unauditedBySpec } from '../../../api/index.ts';
import { BackendUnavailableError } from '../errors.ts';
import type { LearnableModelSpec } from '../spec.ts';
import type { BackendName } from '../types.ts';

/**
 * Loads the wanted backend, or else the best. A model that can be audited gets the exact one instead, unless the pod has a GPU.
 * @param load see loadBackend
 * @throws BackendUnavailableError
 */
export async function trainingBackend<Backend extends { readonly name: BackendName }>(
  spec: LearnableModelSpec,
  wanted: BackendName | undefined,
  load: (name: BackendName | undefined) => Promise<Backend>,
): Promise<Backend> {
  if (wanted !== undefined || spec.learning.audit === undefined || unauditedBySpec(spec) !== undefined)
    return load(wanted);
  const native = await load('tensorflow-gpu').catch((error: unknown) => {
    if (!(error instanceof BackendUnavailableError)) throw error;
  });
  return native?.name === 'tensorflow-gpu' ? native : load('wasm');
}
