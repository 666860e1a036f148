import { ANNOTATIONS, REASONS } from '../../api/index.ts';
import { dropOldest } from '../../base/index.ts';
import type { Change, Existing, Node, Pod } from '../../kube/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { type Judgement, no } from '../reconcile/conditions.ts';
import { hasEnded } from './pod-state.ts';

/**
 * A pod that the API server no longer has, although it is not certain that its signer has stopped. `kubectl delete pod --force`
 * removes the object at once. The kubelet then stops the containers, unless its machine is cut off: there they go on running.
 */
export interface StrayPod {
  readonly uid: string;
  /** Name of the Node that it ran on, if it had one. */
  readonly machine: string | undefined;
  /** The machine responds, so its kubelet stops the pod soon. */
  readonly isStopping: boolean;
}

/** Time in which a kubelet that responds stops a pod without an object: terminationGracePeriodSeconds, and 2 s to notice. ms */
const STOPS_WITHIN_MS = 22_000;
/** How often a stray pod is looked at. ms */
export const STRAY_EVERY_MS = 2_000;

/** Most pods that are remembered: those of an update of all validators at once. */
const MAX_KNOWN = 20_000;

/** What pods did before they disappeared. It is in memory only: after a restart, pods of before are unknown. */
export class EndedPods {
  readonly #ended = new Set<string>();
  readonly #missedSince = new Map<string, number>();
  readonly #monotonic: () => number;
  readonly #stopsWithinMs: number;

  /** @param monotonic ms, never going back: if the clock is set forward, no signer has stopped for that */
  constructor(monotonic: () => number, stopsWithinMs = STOPS_WITHIN_MS) {
    this.#monotonic = monotonic;
    this.#stopsWithinMs = stopsWithinMs;
  }

  /** To be called with each change of a pod. */
  readonly see = ({ type, object }: Change<Pod>): void => {
    if (hasEnded(object) || (type === 'deleted' && object.spec?.nodeName === undefined))
      this.#remember(object.metadata.uid);
  };

  /** Whether all containers of the pod have stopped, or never started. */
  has(uid: string): boolean {
    return this.#ended.has(uid);
  }

  /** Whether the pod has been missing for so long, while its machine responded, that the kubelet has stopped it. */
  isStoppedByNow(uid: string, isResponding: boolean): boolean {
    if (!isResponding) {
      this.#missedSince.delete(uid);
      return false;
    }
    const now = this.#monotonic();
    const since = this.#missedSince.get(uid) ?? now;
    this.#missedSince.set(uid, since);
    dropOldest(this.#missedSince, MAX_KNOWN);
    return now - since >= this.#stopsWithinMs;
  }

  #remember(uid: string): void {
    this.#missedSince.delete(uid);
    this.#ended.add(uid);
    dropOldest(this.#ended, MAX_KNOWN);
  }
}

/** The last pod that a status records. */
export interface RecordedPod {
  readonly podUid?: string | undefined;
  readonly nodeName?: string | undefined;
}

export interface PodTraces {
  readonly ended: EndedPods;
  readonly machine: (name: string) => Existing<Node> | undefined;
}

/**
 * The recorded pod, if it has disappeared and may still run. Call it only if the API server has no pod of that name.
 * @param confirmed uid of a pod of which a user has said that it is gone
 */
export function strayPod(
  { podUid: uid, nodeName: machine }: RecordedPod,
  confirmed: string | undefined,
  { ended, machine: find }: PodTraces,
): StrayPod | undefined {
  if (uid === undefined || uid === confirmed || ended.has(uid)) return undefined;
  const found = machine === undefined ? undefined : find(machine);
  // Whoever deletes a Node object says that the machine is gone, as for every other pod with a volume.
  if (machine !== undefined && found === undefined) return undefined;
  const isResponding = found === undefined || !isSilent(found);
  if (ended.isStoppedByNow(uid, isResponding)) return undefined;
  return { uid, machine, isStopping: isResponding };
}

/** Whether the machine cannot be relied on to stop a pod: its kubelet is silent, or reports that it does not work. */
const isSilent = (machine: Node): boolean =>
  machine.status?.conditions?.some(({ type, status }) => type === 'Ready' && status !== 'True') ?? false;

/** Condition PodReady while there is a stray pod. @param object what a user has to annotate, such as `vn flock-0` */
export function judgeStray(pod: string, { uid, machine, isStopping }: StrayPod, object: string): Judgement {
  if (isStopping) {
    const where = machine === undefined ? 'its node' : `node ${machine}`;
    return no(
      'PodReady',
      REASONS.InProgress,
      `Pod ${pod} was deleted. Waiting until ${where} has certainly stopped it.`,
    );
  }
  return no(
    'PodReady',
    REASONS.NodeLost,
    `Pod ${pod} was deleted while node ${machine} does not respond, so it may still be running there, and two pods must never ` +
      `sign with the same key. Repair the node, or delete its Node object. If you are sure that it is off: ` +
      `kubectl annotate ${object} ${ANNOTATIONS.podIsGone}=${uid}`,
  );
}

/** Value of the annotation by which a user confirms that a pod is gone. */
export const confirmedBy = ({ metadata }: Pick<ValidatorNode, 'metadata'>): string | undefined =>
  metadata.annotations?.[ANNOTATIONS.podIsGone];
