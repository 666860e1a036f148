import { dropOldest } from '../../lib/base/index.ts';
import { keyText, type Reconcile } from '../../lib/kube/index.ts';

/** More keys than are reconciled within one interval; the oldest are forgotten. */
const MAX_ENTRIES = 10_000;

/**
 * Reconciles each key at most once per interval, so that changes that come together are handled together. The first is not
 * delayed.
 */
export function throttled(intervalMs: number, now: () => number, reconcile: Reconcile): Reconcile {
  const last = new Map<string, number>();
  return async (context) => {
    const key = keyText(context.key);
    const elapsed = now() - (last.get(key) ?? Number.NEGATIVE_INFINITY);
    if (elapsed >= 0 && elapsed < intervalMs) return { requeueAfterMs: intervalMs - elapsed };
    last.delete(key);
    last.set(key, now());
    dropOldest(last, MAX_ENTRIES);
    return reconcile(context);
  };
}
