import { ModelEvaluation } from '../../api/index.ts';
import { fetchJson, type Pod, type Refused, type Result } from '../pod/exchange.ts';
import { modelPath } from './describe.ts';
import { INFERENCE_TIMEOUT_MS } from './servers.ts';

/**
 * How the served version of a model does on its test rows, from the first of the pods that can tell. A refusal with status 503 means
 * that a later attempt may succeed. Throws only when `signal` is aborted.
 */
export async function fetchEvaluation(
  { pods, ...cluster }: Omit<Pod, 'pod'> & { readonly pods: readonly string[] },
  model: string,
  signal: AbortSignal,
): Promise<Result<ModelEvaluation>> {
  const path = `${modelPath(model)}/evaluation`;
  const refusals: Refused[] = [];
  for (const pod of pods) {
    const result = await fetchJson({ ...cluster, pod }, path, ModelEvaluation, signal, INFERENCE_TIMEOUT_MS);
    if ('value' in result) return result;
    refusals.push(result);
  }
  return (
    refusals.find(({ refusal }) => refusal.startsWith('503')) ?? refusals[0] ?? { refusal: '503 No validator runs.' }
  );
}
