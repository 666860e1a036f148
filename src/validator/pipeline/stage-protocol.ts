/** Calls of stages over the overlay. */

import {
  isOfTraining,
  MAX_TRAINING_CALL_MS,
  STAGE_ERRORS,
  STAGE_PROTOCOL,
  StageError,
  type StageRequest,
  type StageResult,
} from '../../ml/pipeline/index.ts';
import { type Overlay, type ProtocolServer, Refusal, RequestError, serve } from '../../network/overlay/index.ts';
import { ask } from '../../network/protocol/index.ts';
import type { StageHost } from './stage-host.ts';

/** Call it before the overlay starts. */
export function answerStageCalls(overlay: ProtocolServer, host: Pick<StageHost, 'call'>): void {
  serve(overlay, STAGE_PROTOCOL, async (request, from) => {
    try {
      return await host.call(from, request);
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
  const timeoutMs = isOfTraining(request.call) ? MAX_TRAINING_CALL_MS : undefined;
  try {
    return await ask(overlay, peer, STAGE_PROTOCOL, request, { timeoutMs, signal });
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    const said =
      error.kind === 'refused'
        ? error.message.replace(/^.*?: refused: /, '')
        : `A holder is ${error.kind === 'unreachable' ? 'unreachable' : 'failing'}.`;
    throw new StageError(STAGE_ERRORS.find((code) => code === error.code) ?? 'failed', said);
  }
}
