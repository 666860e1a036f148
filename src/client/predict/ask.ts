import { TRUNCATED_HEADER } from '../../api/index.ts';
import {
  errorIn,
  exchange,
  MAX_JSON_BYTES,
  type Pod,
  parseJson,
  printable,
  type Refused,
  unanswered,
} from '../pod/exchange.ts';
import { IN_MODEL_TERMS, modelPath } from './describe.ts';
import { type CodeValue, type Predictions, type ReceiptReader, readOutputs, readPredictions } from './instances.ts';
import { INFERENCE_TIMEOUT_MS } from './servers.ts';

/** A prediction request and the pod to send it to. */
export interface PredictRequest extends Pod {
  readonly model: string;
  /** The number of the version to ask, or `base`. Default: what the Model serves. */
  readonly age?: number | 'base' | undefined;
  readonly instances: readonly CodeValue[];
  readonly isPretrained?: boolean;
  /** Whether the Model's own code answers. */
  readonly hasCode?: boolean;
  /** With it, a receipt is asked for, and the answer counts only if this accepts it. */
  readonly acceptReceipt?: ReceiptReader<undefined> | undefined;
  readonly signal: AbortSignal;
}

/** Predictions, or why there are none: the request is wrong, or this validator cannot answer and another one may. */
export type Reply = Predictions | (Refused & { readonly blames: 'request' | 'validator' });

/** Asks one pod. Throws as `fetchJson` does. */
export async function askValidator(request: PredictRequest): Promise<Reply> {
  const { model, age, instances, acceptReceipt, signal } = request;
  const isBuiltIn = !request.isPretrained && !request.hasCode;
  // The answer names the unknown values, and the caller decides on them, since it knows their rows.
  const sent = JSON.stringify({ instances, ...(isBuiltIn && { allow_unknown: true }) });
  try {
    const { status, headers, bytes } = await exchange(request, {
      path: `${modelPath(model, age)}:predict${IN_MODEL_TERMS}`,
      accept: 'application/json',
      ...(acceptReceipt && { headers: { [acceptReceipt.header]: 'required' } }),
      ...(!isBuiltIn && { isSlow: true, timeoutMs: INFERENCE_TIMEOUT_MS }),
      body: sent,
      maxBytes: MAX_JSON_BYTES,
      signal,
    });
    const body = status < 300 ? parseJson(bytes) : undefined;
    const answer = request.hasCode ? readOutputs(body) : readPredictions(body);
    if (answer !== undefined) {
      const header = acceptReceipt && headers?.[acceptReceipt.header]?.toString();
      const refusal = acceptReceipt?.read(header, { input: new TextEncoder().encode(sent), output: bytes }, answer);
      if (refusal !== undefined) return { refusal, blames: 'validator' };
      const truncated = Number(headers?.[TRUNCATED_HEADER]);
      return Number.isInteger(truncated) && truncated > 0 ? { ...answer, truncated } : answer;
    }
    const text = errorIn(bytes) ?? printable(bytes.toString('utf8').slice(0, 200));
    // 404: the pod, or the model in it, is not there (yet). 429: it is busy.
    const wrong = status >= 400 && status < 500 && status !== 404 && status !== 429;
    return wrong
      ? { refusal: text, status, blames: 'request' }
      : { refusal: `${status} ${text}`.trim(), status, blames: 'validator' };
  } catch (error) {
    return { ...unanswered(error, signal), blames: 'validator' };
  }
}
