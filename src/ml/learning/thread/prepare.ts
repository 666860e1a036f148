import { tmpdir } from 'node:os';
import { DEFAULT_DATA_LIMITS, ModelError, prepareData } from '../../data/index.ts';
import { loadOptionsOf } from '../runtime/executor.ts';
import type { Backend } from '../runtime/tensorflow/backend.ts';
import type { TrainingBackend } from '../types.ts';
import { baseExecutor } from './base-executor.ts';
import { prepareLora } from './lora/prepare-lora.ts';
import { prepareHead } from './prepare-head.ts';
import { prepareLayers } from './prepare-layers.ts';
import type { EngineOptions, Prepared } from './prepared.ts';
import { checkBase, explained, notForPretrained, pulledOf, restoring } from './restore.ts';

/**
 * Reads the data and builds the model: layers, a head on frozen embeddings, or a LoRA adapter.
 * @param loadBackend loads TensorFlow.js. It is called at most once, and not for an adapter that onnxruntime trains
 * @throws BackendUnavailableError, DataError, ModelError, PretrainedError
 */
export async function prepare(loadBackend: () => Promise<Backend>, given: EngineOptions): Promise<Prepared> {
  const pulled = pulledOf(given);
  if (pulled === undefined) {
    const { from, pretrained } = given.model.spec.architecture;
    if (from !== undefined && pretrained !== undefined) throw notForPretrained(pretrained.lora);
    return prepareByKind(loadBackend, given);
  }
  checkBase(given, pulled);
  try {
    return await prepareByKind(loadBackend, restoring(given, pulled));
  } catch (error) {
    throw explained(error);
  }
}

async function prepareByKind(loadBackend: () => Promise<Backend>, given: EngineOptions): Promise<Prepared> {
  const { limits = DEFAULT_DATA_LIMITS, scratch = tmpdir(), onProgress, base } = given;
  const reading = { limits, scratch, onProgress };
  const { model } = given;
  const { pretrained } = model.spec.architecture;
  if (pretrained === undefined) return prepareLayers(await loadBackend(), given, await prepareData(given, reading));

  if (base === undefined) throw new ModelError('The model of architecture.pretrained was not loaded. Restart the pod.');
  const { executor, backend, inexact } = await baseExecutor(given, loadBackend);
  const context = { ...reading, base, load: loadOptionsOf(executor, base, pretrained.quantize) };
  if (pretrained.lora === undefined)
    return { ...(await prepareHead(backend ?? (await loadBackend()), given, context)), inexact };
  return {
    ...(await prepareLora(given, pretrained.lora, context)),
    backend: executor.name as TrainingBackend,
    inexact,
  };
}
