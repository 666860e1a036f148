import type { ReconcileResult } from '../../lib/kube/index.ts';

/** Requeues the key after the shortest of these delays (ms), or not at all if all are undefined. */
export function requeueAfter(...delays: readonly (number | undefined)[]): ReconcileResult {
  const defined = delays.filter((delay) => delay !== undefined);
  return defined.length === 0 ? {} : { requeueAfterMs: Math.min(...defined) };
}
