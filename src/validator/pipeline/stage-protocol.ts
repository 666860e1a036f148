/** Calls of stages over the overlay. */

import {
  decodeStageRequest,
  decodeStageResult,
  encodeStageRequest,
  encodeStageResult,
  isOfTraining,
  MAX_STAGE_MESSAGE_BYTES,
  MAX_TRAINING_CALL_MS,
  STAGE_ERRORS,
  STAGE_PROTOCOL,
  StageError,
  type StageRequest,
  type StageResult,
} from '../../ml/pipeline/index.ts';
import { type Overlay, Refusal, RequestError } from '../../network/overlay/index.ts';
import type { StageHost } from './stage-host.ts';

/** Drivers ask another holder long before this. */
const TIMEOUT_MS = 300_000;

/** Call it before the overlay starts. */
export function answerStageCalls(
  overlay: Pick<Overlay, 'handle'>,
  host: Pick<StageHost, 'call'>,
  isValidator: (peer: string) => boolean,
): void {
  const limits = {
    maxRequestBytes: MAX_STAGE_MESSAGE_BYTES,
    timeoutMs: MAX_TRAINING_CALL_MS,
    maxConcurrentPerPeer: 128,
  };
  overlay.handle(STAGE_PROTOCOL, { ...limits, isFrequent: true }, async (bytes, from) => {
    if (!isValidator(from)) throw new Refusal('not-allowed', 'Only validators can call a stage.');
    try {
      return encodeStageResult(await host.call(from, decodeStageRequest(bytes)));
    } catch (error) {
      throw error instanceof StageError ? new Refusal(error.code, error.message) : error;
    }
  });
}

/** @throws StageError, MalformedError */
export async function callStage(
  overlay: Pick<Overlay, 'request'>,
  peer: string,
  request: StageRequest,
  signal: AbortSignal,
): Promise<StageResult> {
  const bytes = encodeStageRequest(request);
  if (bytes.length > MAX_STAGE_MESSAGE_BYTES)
    throw new StageError(
      'too-large',
      'Its activations and its adapter exceed a message. Use a lower lora.maxLength or rank, or more stages.',
    );
  const timeoutMs = isOfTraining(request.call) ? MAX_TRAINING_CALL_MS : TIMEOUT_MS;
  const options = { timeoutMs, maxReplyBytes: MAX_STAGE_MESSAGE_BYTES, signal };
  try {
    return decodeStageResult(await overlay.request(peer, STAGE_PROTOCOL, bytes, options));
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const said =
      error.kind === 'refused'
        ? error.message.replace(/^.*?: refused: /, '')
        : `A holder is ${error.kind === 'unreachable' ? 'unreachable' : 'failing'}.`;
    throw new StageError(STAGE_ERRORS.find((code) => code === error.code) ?? 'failed', said);
  }
}
