import { ANNOTATIONS, REASONS } from '../../api/index.ts';
import { dropOldest } from '../../lib/base/index.ts';
import type { Change, Existing, Node, Pod } from '../../lib/kube/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { extraGraceSeconds, isPodTerminal } from '../objects/pod.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';

/**
 * A pod that the API server no longer has, although it is not certain that its signer has stopped. `kubectl delete pod --force`
 * removes the object at once. The kubelet then stops the containers, unless its node is partitioned: there they keep running.
 */
export interface ForceDeletedPod {
  readonly uid: string;
  /** Name of the Node that it ran on, if it had one. */
  readonly kubeNodeName: string | undefined;
  /** The node responds, so its kubelet stops the pod soon. */
  readonly isStopping: boolean;
}

/** Time in which a kubelet that responds stops a pod without an object: the default grace period, and 2 s to notice. */
const STOPS_WITHIN_MS = 22_000;
/** How often a force-deleted pod is checked. */
export const FORCE_DELETED_POLL_MS = 2_000;

/** Maximum number of pods that are remembered: those of an update of all validators at once. */
const MAX_ENTRIES = 20_000;

/** Remembers which pods terminated before they disappeared. It is in memory only: after a restart, earlier pods are unknown. */
export class TerminatedPods {
  readonly #ended = new Set<string>();
  readonly #missedSince = new Map<string, number>();
  readonly #extraGraceMs = new Map<string, number>();
  readonly #monotonic: () => number;
  readonly #stopsWithinMs: number;

  /** @param monotonic monotonic clock in ms: a jump of the wall clock stops no signer */
  constructor(monotonic: () => number, stopsWithinMs = STOPS_WITHIN_MS) {
    this.#monotonic = monotonic;
    this.#stopsWithinMs = stopsWithinMs;
  }

  /** To be called with each change of a pod. */
  readonly onChange = ({ type, object }: Change<Pod>): void => {
    const extraMs = 1000 * extraGraceSeconds(object);
    if (extraMs > (this.#extraGraceMs.get(object.metadata.uid) ?? 0))
      this.#extraGraceMs.set(object.metadata.uid, extraMs);
    dropOldest(this.#extraGraceMs, MAX_ENTRIES);
    if (isPodTerminal(object) || (type === 'deleted' && object.spec?.nodeName === undefined))
      this.#remember(object.metadata.uid);
  };

  /** Whether all containers of the pod have stopped, or never started. */
  has(uid: string): boolean {
    return this.#ended.has(uid);
  }

  /** Whether the pod has been missing long enough, while its node responded, for the kubelet to have stopped it. */
  isStoppedByNow(uid: string, isResponding: boolean): boolean {
    if (!isResponding) {
      this.#missedSince.delete(uid);
      return false;
    }
    const now = this.#monotonic();
    const since = this.#missedSince.get(uid) ?? now;
    this.#missedSince.set(uid, since);
    dropOldest(this.#missedSince, MAX_ENTRIES);
    return now - since >= this.#stopsWithinMs + (this.#extraGraceMs.get(uid) ?? 0);
  }

  #remember(uid: string): void {
    this.#missedSince.delete(uid);
    this.#extraGraceMs.delete(uid);
    this.#ended.add(uid);
    dropOldest(this.#ended, MAX_ENTRIES);
  }
}

/** The last pod that a status records. */
export interface RecordedPod {
  readonly podUid?: string | undefined;
  readonly nodeName?: string | undefined;
}

export interface PodLookups {
  readonly ended: TerminatedPods;
  readonly kubeNode: (name: string) => Existing<Node> | undefined;
}

/**
 * The recorded pod, if it has disappeared and may still run. Call it only if the API server has no pod of that name.
 * @param confirmed uid of a pod that a user has confirmed to be gone
 */
export function forceDeletedPod(
  { podUid: uid, nodeName: kubeNodeName }: RecordedPod,
  confirmed: string | undefined,
  { ended, kubeNode: find }: PodLookups,
): ForceDeletedPod | undefined {
  if (uid === undefined || uid === confirmed || ended.has(uid)) return undefined;
  const found = kubeNodeName === undefined ? undefined : find(kubeNodeName);
  // Deleting a Node object declares that the machine is gone, as for every other pod with a volume.
  if (kubeNodeName !== undefined && found === undefined) return undefined;
  const isResponding = found === undefined || !isSilent(found);
  if (ended.isStoppedByNow(uid, isResponding)) return undefined;
  return { uid, kubeNodeName, isStopping: isResponding };
}

/** Whether the node cannot be relied on to stop a pod: its kubelet is silent, or reports that it does not work. */
const isSilent = (kubeNodeName: Node): boolean =>
  kubeNodeName.status?.conditions?.some(({ type, status }) => type === 'Ready' && status !== 'True') ?? false;

/** Condition PodReady while there is a force-deleted pod. @param object what a user has to annotate, such as `vn flock-0` */
export function forceDeletedCondition(
  pod: string,
  { uid, kubeNodeName, isStopping }: ForceDeletedPod,
  object: string,
): DesiredCondition {
  if (isStopping) {
    const where = kubeNodeName === undefined ? 'its node' : `node ${kubeNodeName}`;
    return falseCondition(
      'PodReady',
      REASONS.InProgress,
      `Pod ${pod} was deleted. Waiting until ${where} has certainly stopped it.`,
    );
  }
  return falseCondition(
    'PodReady',
    REASONS.NodeLost,
    `Pod ${pod} was deleted while node ${kubeNodeName} does not respond, so it may still be running there, and two pods must never ` +
      `sign with the same key. Repair the node, or delete its Node object. If you are sure that it is off: ` +
      `kubectl annotate ${object} ${ANNOTATIONS.podIsGone}=${uid}`,
  );
}

/** Value of the annotation by which a user confirms that a pod is gone. */
export const confirmedBy = ({ metadata }: Pick<ValidatorNode, 'metadata'>): string | undefined =>
  metadata.annotations?.[ANNOTATIONS.podIsGone];
