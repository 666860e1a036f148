import { type Deadline, deadline, systemClock } from '../../../lib/base/index.ts';

/** A deadline that tells a timeout, which is the peer's fault, from a cancellation by the caller. */
export interface RequestDeadline extends Deadline {
  isExpired(): boolean;
}

export function requestDeadline(ms: number, parent?: AbortSignal): RequestDeadline {
  let isExpired = false;
  const limit = deadline(systemClock, [parent], ms, () => {
    isExpired = true;
    return new Error(`timed out after ${ms} ms`);
  });
  return { ...limit, isExpired: () => isExpired };
}
