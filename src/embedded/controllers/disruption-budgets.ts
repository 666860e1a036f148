import { deepEqual, isRecord } from '../../lib/base/index.ts';
import type { Clock } from '../dependencies.ts';
import { asRecord, type Fields, type KubeObject, recordsIn, refOf, timeText } from '../json.ts';
import type { Change, Objects } from '../objects.ts';
import { isReady } from '../pod.ts';
import { type Resource, type Resources, resourceText } from '../resource.ts';
import type { WorkQueue } from './queue.ts';
import { selectorText } from './selector.ts';

/** The number of pods is unknown, so the budget allows no disruption. */
class UnknownScaleError extends Error {}

/** Updates the status of PodDisruptionBudgets: healthy pods and allowed disruptions. */
export class DisruptionController {
  readonly #objects: Objects;
  readonly #resources: Resources;
  readonly #queue: WorkQueue;
  readonly #clock: Clock;

  constructor(objects: Objects, resources: Resources, queue: WorkQueue, clock: Clock) {
    this.#objects = objects;
    this.#resources = resources;
    this.#queue = queue;
    this.#clock = clock;
  }

  onChange(resource: Resource, { type, object }: Change): void {
    const text = resourceText(resource);
    if (text === 'poddisruptionbudgets.policy' && type === 'applied') this.#enqueue(resource, object);
    if (text !== 'pods') return;
    const budgets = this.#resources.find('policy', 'v1', 'poddisruptionbudgets');
    const { namespace = '' } = object.metadata;
    if (budgets === undefined) return;
    for (const budget of this.#objects.list(budgets, { namespace }).items) this.#enqueue(budgets, budget);
  }

  #enqueue(budgets: Resource, budget: KubeObject): void {
    const ref = refOf(budget);
    this.#queue.add(`budget ${ref.namespace}/${ref.name}`, () => {
      this.#objects.amend(budgets, ref, (present) => {
        const status = this.#statusOf(present);
        return deepEqual(status, present.status) ? present : { ...present, status };
      });
    });
  }

  #statusOf(budget: KubeObject): Fields {
    const spec = asRecord(budget.spec);
    const old = asRecord(budget.status);
    const { generation: observedGeneration } = budget.metadata;
    const { namespace } = refOf(budget);
    const podKind = this.#resources.find('', 'v1', 'pods');
    const labelSelector = selectorText(spec.selector);
    const isNone = podKind === undefined || labelSelector === undefined;
    const pods = isNone ? [] : this.#objects.list(podKind, { namespace, labelSelector }).items;
    const allowed = (isAllowed: boolean, reason: string, message = ''): readonly Fields[] => [
      this.#condition(old, { status: isAllowed ? 'True' : 'False', reason, message, observedGeneration }),
    ];
    try {
      const { expectedPods, desiredHealthy } = this.#expectedPodCount(spec, pods);
      const currentHealthy = pods.filter(isReady).length;
      const disruptionsAllowed = expectedPods === 0 ? 0 : Math.max(0, currentHealthy - desiredHealthy);
      const conditions = allowed(
        disruptionsAllowed > 0,
        disruptionsAllowed > 0 ? 'SufficientPods' : 'InsufficientPods',
      );
      return { currentHealthy, desiredHealthy, expectedPods, disruptionsAllowed, observedGeneration, conditions };
    } catch (error) {
      if (!(error instanceof UnknownScaleError)) throw error;
      return { ...old, disruptionsAllowed: 0, conditions: allowed(false, 'SyncFailed', error.message) };
    }
  }

  #condition(old: Fields, fields: Fields): Fields {
    const type = 'DisruptionAllowed';
    const present = recordsIn(old.conditions).find((one) => one.type === type);
    const isSame = present?.status === fields.status;
    const since = timeText(this.#clock.now());
    return { type, ...fields, lastTransitionTime: isSame ? present?.lastTransitionTime : since };
  }

  /** The expected number of pods, and how many of them have to be healthy. */
  #expectedPodCount(
    { minAvailable, maxUnavailable }: Fields,
    pods: readonly KubeObject[],
  ): { readonly expectedPods: number; readonly desiredHealthy: number } {
    if (typeof minAvailable === 'number') return { expectedPods: pods.length, desiredHealthy: minAvailable };
    const expectedPods = this.#expectedScale(pods);
    const part = (value: unknown): number =>
      typeof value === 'string' ? Math.ceil((expectedPods * Number.parseInt(value, 10)) / 100) : Number(value ?? 0);
    const desiredHealthy =
      maxUnavailable === undefined ? part(minAvailable) : Math.max(0, expectedPods - part(maxUnavailable));
    return { expectedPods, desiredHealthy };
  }

  /** The number of replicas that the pods' controllers want, to which percentages refer. */
  #expectedScale(pods: readonly KubeObject[]): number {
    const scales = new Map<string, number>();
    for (const pod of pods) {
      const owner = pod.metadata.ownerReferences?.find(({ controller }) => controller === true);
      if (owner === undefined || scales.has(owner.uid)) continue;
      const resource = this.#resources.ofKind(owner.apiVersion, owner.kind);
      const ref = { namespace: refOf(pod).namespace, name: owner.name };
      if (resource?.scale === undefined || this.#objects.find(resource, ref) === undefined) {
        throw new UnknownScaleError(`found no controllers for pod "${pod.metadata.name}"`);
      }
      const { spec } = this.#objects.get(resource, ref, 'scale');
      scales.set(owner.uid, isRecord(spec) ? Number(spec.replicas) : 0);
    }
    return [...scales.values()].reduce((sum, count) => sum + count, 0);
  }
}
