import { unauditedBySpec } from '../../../api/index.ts';
import { exactExecutor } from '../../graph/index.ts';
import { type ChosenExecutor, chooseExecutor, NO_SIMD } from '../runtime/executor.ts';
import type { Backend } from '../runtime/tensorflow/backend.ts';
import type { EngineOptions, Prepared } from './prepared.ts';

/**
 * Chooses what runs the pretrained base in training. Exact arithmetic is slower than onnxruntime, so only a model that can be audited
 * gets it.
 * @param loadBackend is called at most once
 */
export async function baseExecutor(
  { model: { spec }, wantedBackend, log = () => {} }: EngineOptions,
  loadBackend: () => Promise<Backend>,
): Promise<ChosenExecutor & Pick<Prepared, 'inexact'>> {
  if (spec.learning.audit === undefined || unauditedBySpec(spec) !== undefined)
    return chooseExecutor(wantedBackend, loadBackend, log);
  const { quantize, lora } = spec.architecture.pretrained ?? {};
  const backend = await loadBackend();
  const ordinary = async (inexact: string) => ({
    ...(await chooseExecutor(wantedBackend, async () => backend, log)),
    ...(lora === undefined && { backend }),
    inexact,
  });
  // An adapter is always trained in float32.
  if (quantize !== undefined && lora === undefined)
    return ordinary('Embeddings with quantized weights are not exact. Remove architecture.pretrained.quantize.');
  if (backend.name !== 'wasm')
    return ordinary(`The backend ${backend.name} does not compute this model exactly. Use the default backend.`);
  const executor = exactExecutor(backend.core);
  return executor === undefined ? ordinary(NO_SIMD) : { executor, backend };
}
