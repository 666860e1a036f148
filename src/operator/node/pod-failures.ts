import { REASONS } from '../../api/index.ts';
import { backoffMs, dropOldest } from '../../lib/base/index.ts';
import type { Existing, Pod } from '../../lib/kube/index.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';

/** Backoff after the second consecutive pod failure. It doubles with each further failure. */
const BASE_BACKOFF_MS = 10_000;
const MAX_BACKOFF_MS = 300_000;
/** A pod that was created this long ago has worked, so its failure does not count with earlier ones. */
const BACKOFF_RESET_MS = 600_000;
/** A larger drift between the wall clock and the monotonic clock means that the wall clock was set. */
const CLOCK_JUMP_MS = 1_000;

/** Maximum number of validators whose failures are remembered. */
const MAX_ENTRIES = 20_000;

/** A failed pod that is not replaced yet. */
export interface FailedPod {
  /** Number of pods in a row that have failed. */
  readonly failures: number;
  /** When it may be replaced. Unix ms. */
  readonly replaceAt: number;
}

/**
 * Counts pods that fail one after the other, such as those that a kubelet rejects because a device is broken. Without a backoff,
 * hundreds of them would be created each minute. It is in memory only: after a restart of the operator, counting starts again.
 */
export class PodFailures {
  readonly #monotonic: () => number;
  readonly #last = new Map<string, FailedPod & { readonly pod: string; readonly dueAt: number }>();

  /** @param monotonic monotonic clock in ms, so that backoffs keep their length if the clock is set */
  constructor(monotonic: () => number) {
    this.#monotonic = monotonic;
  }

  /**
   * The failure of a validator's pod; undefined if the pod has not failed.
   * @param validator uid of the ValidatorNode
   * @param now unix ms
   */
  of(validator: string, pod: Existing<Pod> | undefined, now: number): FailedPod | undefined {
    if (pod?.status?.phase !== 'Failed') return undefined;
    const { uid, creationTimestamp = '' } = pod.metadata;
    const last = this.#last.get(validator);
    if (last?.pod === uid) {
      const replaceAt = now + last.dueAt - this.#monotonic();
      // The same value as before, unless the clock was set, so that the status stays the same.
      if (Math.abs(replaceAt - last.replaceAt) < CLOCK_JUMP_MS) return last;
      const corrected = { ...last, replaceAt };
      this.#last.set(validator, corrected);
      return corrected;
    }
    const hasWorked = now - Date.parse(creationTimestamp) >= BACKOFF_RESET_MS;
    const failures = hasWorked ? 1 : (last?.failures ?? 0) + 1;
    const backoff = failures === 1 ? 0 : backoffMs(failures - 2, BASE_BACKOFF_MS, MAX_BACKOFF_MS);
    const failed = { pod: uid, failures, replaceAt: now + backoff, dueAt: this.#monotonic() + backoff };
    this.#last.delete(validator);
    this.#last.set(validator, failed);
    dropOldest(this.#last, MAX_ENTRIES);
    return failed;
  }
}

/** Condition PodReady while a failed pod waits for its successor. */
export function failedPodCondition(
  { metadata, spec, status }: Pod,
  { failures, replaceAt }: FailedPod,
): DesiredCondition {
  const why = status?.message?.trim().slice(0, 300).replace(/\.$/, '') ?? 'no message';
  return falseCondition(
    'PodReady',
    REASONS.PodFailed,
    `${failures} pods in a row have failed, the last one on node ${spec?.nodeName ?? '(none)'}: ${why}. The next one is created ` +
      `at ${new Date(replaceAt).toISOString().slice(11, 19)} UTC. Repair or cordon the node, or correct spec.resources. See ` +
      `kubectl describe pod ${metadata.name}`,
  );
}
