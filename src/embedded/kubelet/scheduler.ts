/** Binds pods to the node, or reports why they do not fit. */

import type { Clock } from '../dependencies.ts';
import type { Objects } from '../objects.ts';
import { type Condition, isOver, type Pod } from '../pod.ts';
import type { Events } from './events.ts';
import type { Kinds } from './kinds.ts';
import { merged } from './pod/status.ts';
import { type Machine, whyNotThere } from './pod-fits.ts';

export interface SchedulerOptions {
  readonly objects: Objects;
  readonly kinds: Kinds;
  readonly clock: Clock;
  readonly nodeName: string;
  readonly events: Events;
}

export class Scheduler {
  readonly #options: SchedulerOptions;

  constructor(options: SchedulerOptions) {
    this.#options = options;
  }

  placeAll(): void {
    const { objects, kinds, nodeName } = this.#options;
    const all = objects.list(kinds.pods).items as readonly Pod[];
    const free = all.filter((pod) => !pod.spec.nodeName && pod.metadata.deletionTimestamp === undefined);
    const machine = objects.find(kinds.nodes, { namespace: '', name: nodeName }) as Machine | undefined;
    if (free.length === 0 || machine === undefined) return;
    const placed = all.filter((pod) => pod.spec.nodeName === nodeName && !isOver(pod));
    for (const pod of free) {
      if ((pod.spec.schedulingGates ?? []).length > 0) continue;
      if (this.#place(pod, machine, placed)) placed.push(pod);
    }
  }

  #place(pod: Pod, machine: Machine, pods: readonly Pod[]): boolean {
    const { objects, kinds, clock, events, nodeName } = this.#options;
    const { name, namespace = '' } = pod.metadata;
    const claimPhase = (claim: string): string | undefined => {
      const found = objects.find(kinds.claims, { namespace, name: claim });
      return found && ((found.status as { readonly phase?: string } | undefined)?.phase ?? 'Pending');
    };
    const why = whyNotThere(pod, { machine, pods, claimPhase });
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
        status: { phase: 'Pending', ...status, conditions: merged(status.conditions ?? [], [scheduled], clock.now()) },
      };
    });
    if (why === undefined) {
      const message = `Successfully assigned ${namespace}/${name} to ${nodeName}`;
      events.tell(kinds.pods, pod, { type: 'Normal', reason: 'Scheduled', message, by: 'default-scheduler' });
    } else {
      events.tell(kinds.pods, pod, {
        type: 'Warning',
        reason: 'FailedScheduling',
        message: why,
        by: 'default-scheduler',
      });
    }
    return why === undefined;
  }
}
