/**
 * Drivers of release 0.3.0 take a holder for wrong if its result differs from another's by a tenth. The 8-bit decoders of later releases
 * differ by more, from those of 0.3.0 and from each other. So such a driver gets nothing to compare them with.
 */
import type { ModelSpec } from '../../api/index.ts';
import { StageError, type StageRequest } from '../../ml/pipeline/index.ts';

export interface OldDriversOptions {
  readonly self: string;
  readonly specOf: (uid: string) => Pick<ModelSpec, 'architecture'> | undefined;
  /** Whether a peer runs release 0.3.0. */
  readonly isOld: (peer: string) => boolean;
  /** Those that have the stage loaded. */
  readonly holdersOf: (request: StageRequest) => readonly string[];
  /** It has a short time limit. @throws StageError */
  readonly send: (peer: string, request: StageRequest) => Promise<unknown>;
}

/** Whether another holder takes this sequence: one of release 0.3.0, or else the one with the lowest peer id. */
export async function isLeftToOthers(
  driver: string,
  request: StageRequest,
  options: OldDriversOptions,
): Promise<boolean> {
  const { self, specOf, isOld, holdersOf, send } = options;
  if (request.call.kind !== 'start' || !isOld(driver)) return false;
  if (specOf(request.model)?.architecture.pretrained?.quantize === undefined) return false;
  for (const peer of holdersOf(request).filter((one) => isOld(one) || one < self)) {
    try {
      // Reports outlast a holder that has stopped. No session has this number, so the call changes nothing.
      await send(peer, { ...request, session: 0, call: { kind: 'end' } });
      return true;
    } catch (error) {
      if (!(error instanceof StageError)) throw error;
    }
  }
  return false;
}
