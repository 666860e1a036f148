/**
 * When a fleet with `spec.sleep` falls asleep and wakes. Pure. See ADR 120.
 *
 *     Needed -> Idle      nothing needs the pods
 *     Idle -> Asleep      that has lasted for sleep.afterSeconds
 *     any -> Needed       a spec has changed, or something needs the pods
 *
 * Pods follow the phase only once the status records it, so an operator that is killed goes on in the same direction.
 */

import { ANNOTATIONS, isTrue, type SleepStatus } from '../../../api/index.ts';
import type { NetworkMember } from '../../disruption/world.ts';
import { digestOf } from '../../reconcile/digest.ts';
import { timeText } from '../../reconcile/time-text.ts';
import { isFresh } from '../../reports/received-report.ts';
import type { FleetWorld } from '../world.ts';
import { whyCopying, whyMembersChange } from './members.ts';
import { type Duty, dutiesOf, whyNeeded, whyWoken } from './needs.ts';
import { standingObligation } from './obligations.ts';

const computed = new WeakMap<FleetWorld, SleepStatus | undefined>();

/** The next `status.sleep`; undefined for a fleet that never sleeps, or that a user has stopped. Computed once for each world. */
export function sleepStatus(world: FleetWorld): SleepStatus | undefined {
  const status = computed.get(world) ?? nextStatus(world);
  computed.set(world, status);
  return status;
}

function nextStatus(world: FleetWorld): SleepStatus | undefined {
  const { fleet, rest, now } = world;
  if (fleet.spec.sleep === undefined || (fleet.spec.replicas === 0 && rest !== 'Asleep')) return undefined;
  const before = fleet.status?.sleep;
  const networkMembers = world.networkMembers();
  const duties = dutiesOf(world, networkMembers);
  const digest = digestOf([fleet.metadata.generation, duties.map(wakingPartOf).toSorted()]);
  const enter = (phase: SleepStatus['phase']): SleepStatus => ({
    phase,
    since: before?.phase === phase ? before.since : timeText(now),
    digest,
  });
  const message =
    standingObligation(world) ??
    olderRelease(world, networkMembers) ??
    whyMembersChange(world, networkMembers) ??
    (rest === 'Asleep'
      ? firstNeed(world, duties, whyWoken)
      : (whyBusy(world) ?? firstNeed(world, duties, whyNeeded) ?? whyCopying(world))) ??
    (before?.digest === digest ? undefined : 'The fleet or one of its Models has changed.');
  if (message !== undefined) return { ...enter('Needed'), message };
  const isDue = before?.phase === 'Idle' && now - Date.parse(before.since) >= 1000 * fleet.spec.sleep.afterSeconds;
  return enter(isDue || rest === 'Asleep' ? 'Asleep' : 'Idle');
}

function wakingPartOf({ model, takesRequests }: Duty): string {
  const { uid, generation, annotations = {} } = model.metadata;
  const request = takesRequests ? annotations[ANNOTATIONS.wakeServing] : undefined;
  return JSON.stringify([uid, generation, annotations[ANNOTATIONS.wake], request]);
}

function firstNeed(world: FleetWorld, duties: readonly Duty[], why: typeof whyNeeded): string | undefined {
  for (const duty of duties) {
    const need = why(world, duty);
    if (need !== undefined) return `Model ${duty.model.metadata.name} ${need}`;
  }
  return undefined;
}

/** Sleep must not hide a fleet that cannot start, or cut the trial of an upgrade short. */
function whyBusy({ fleet, members }: FleetWorld): string | undefined {
  if (members.length !== fleet.spec.replicas || !members.every(({ node }) => isTrue(node, 'Ready')))
    return 'Not all its pods are ready.';
  const paused = members.find(({ node }) => node.spec.paused);
  if (paused !== undefined) return `${paused.node.metadata.name} is paused.`;
  return (fleet.status?.upgrade?.phase ?? 'Done') === 'Done' ? undefined : 'An upgrade is not done.';
}

function olderRelease({ received, now }: FleetWorld, networkMembers: readonly NetworkMember[]): string | undefined {
  const older = networkMembers.find(({ node }) => {
    const last = received(node.metadata.name);
    return isFresh(last, now) && last.report.requested === undefined;
  });
  return (
    older && `${older.node.metadata.name} runs a release before 0.5.0, which does not report requests. Upgrade it.`
  );
}
