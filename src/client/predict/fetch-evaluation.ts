import { ModelEvaluation } from '../../api/index.ts';
import { fetchJson, type Pod, type Refused, type Result } from '../pod/exchange.ts';
import { modelPath } from './describe.ts';
import { INFERENCE_TIMEOUT_MS } from './servers.ts';

/** The code of the refusal for a validator that does not know the query `version`. */
export const ONLY_SERVED = 'only_served';

/**
 * How the served version of a model does on its test rows, from the first of the pods that can tell. A refusal with status 503 means
 * that a later attempt may succeed. Throws as `fetchJson` does.
 * @param version the number or CID of another stored version, which must have been trained on the present data
 */
export async function fetchEvaluation(
  { pods, ...cluster }: Omit<Pod, 'pod'> & { readonly pods: readonly string[] },
  model: string,
  signal: AbortSignal,
  version?: string | number,
): Promise<Result<ModelEvaluation>> {
  const path = `${modelPath(model)}/evaluation${version === undefined ? '' : `?version=${encodeURIComponent(version)}`}`;
  const refusals: Refused[] = [];
  for (const pod of pods) {
    const result = await fetchJson({ ...cluster, pod }, path, ModelEvaluation, signal, INFERENCE_TIMEOUT_MS);
    if ('refusal' in result) refusals.push(result);
    else if (version === undefined || isVersion(result.value, String(version))) return result;
    // A validator of release 0.4.0 ignores the query.
    else
      refusals.push({
        refusal: `404 This validator evaluates only the served version, and not ${version}.`,
        status: 404,
        code: ONLY_SERVED,
      });
  }
  return (
    refusals.find(({ status }) => status === 503) ?? refusals[0] ?? { refusal: '503 No validator runs.', status: 503 }
  );
}

const isVersion = ({ version: { cid, age } }: ModelEvaluation, wanted: string): boolean =>
  cid !== undefined && (cid === wanted || age === Number(wanted));
