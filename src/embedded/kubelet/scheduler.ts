/** Binds pods to the node, or reports why they do not fit. */

import type { Clock } from '../dependencies.ts';
import type { Objects } from '../objects.ts';
import { type Condition, isTerminal, type Pod } from '../pod.ts';
import type { EventFields, EventRecorder } from './events.ts';
import type { Kinds } from './kinds.ts';
import { mergeConditions } from './pod/status.ts';
import { type KubeNode, unschedulableReason } from './pod-fits.ts';

export interface SchedulerOptions {
  readonly objects: Objects;
  readonly kinds: Kinds;
  readonly clock: Clock;
  readonly nodeName: string;
  readonly events: EventRecorder;
}

export class Scheduler {
  readonly #options: SchedulerOptions;

  constructor(options: SchedulerOptions) {
    this.#options = options;
  }

  scheduleAll(): void {
    const { objects, kinds, nodeName } = this.#options;
    const all = objects.list(kinds.pods).items as readonly Pod[];
    const pending = all.filter((pod) => !pod.spec.nodeName && pod.metadata.deletionTimestamp === undefined);
    const node = objects.find(kinds.nodes, { namespace: '', name: nodeName }) as KubeNode | undefined;
    if (pending.length === 0 || node === undefined) return;
    const assigned = all.filter((pod) => pod.spec.nodeName === nodeName && !isTerminal(pod));
    for (const pod of pending) {
      if ((pod.spec.schedulingGates ?? []).length > 0) continue;
      if (this.#scheduleOne(pod, node, assigned)) assigned.push(pod);
    }
  }

  #scheduleOne(pod: Pod, node: KubeNode, pods: readonly Pod[]): boolean {
    const { objects, kinds, clock, events, nodeName } = this.#options;
    const { name, namespace = '' } = pod.metadata;
    const claimPhase = (claim: string): string | undefined => {
      const found = objects.find(kinds.claims, { namespace, name: claim });
      if (found?.metadata.deletionTimestamp !== undefined) return 'Terminating';
      return found && ((found.status as { readonly phase?: string } | undefined)?.phase ?? 'Pending');
    };
    const why = unschedulableReason(pod, { node, pods, claimPhase });
    const scheduled: Condition =
      why === undefined
        ? { type: 'PodScheduled', status: 'True' }
        : { type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: why };
    const before = pod.status?.conditions?.find(({ type }) => type === 'PodScheduled');
    if (why !== undefined && before?.message === why) return false;
    objects.amend(kinds.pods, { namespace, name }, (now) => {
      const { spec, status = {} } = now as Pod;
      return {
        ...now,
        spec: why === undefined ? { ...spec, nodeName } : spec,
        status: {
          phase: 'Pending',
          ...status,
          conditions: mergeConditions(status.conditions ?? [], [scheduled], clock.now()),
        },
      };
    });
    const event: EventFields =
      why === undefined
        ? { type: 'Normal', reason: 'Scheduled', message: `Successfully assigned ${namespace}/${name} to ${nodeName}` }
        : { type: 'Warning', reason: 'FailedScheduling', message: why };
    events.record(kinds.pods, pod, { ...event, by: 'default-scheduler' });
    return why === undefined;
  }
}
