import type { SleepStatus } from '../../api/index.ts';
import type { EventNote } from '../../lib/kube/index.ts';
import { ValidatorNode } from '../kinds.ts';
import { isTemporary } from '../objects/ordinals.ts';
import { mustStop } from '../objects/stopped.ts';
import type { Action } from '../reconcile/action.ts';
import type { FleetWorld } from './world.ts';

/**
 * The event for an action on a validator of the fleet; undefined for actions that need none, such as a change of the
 * PodDisruptionBudget.
 */
export function eventOf(action: Action, { members }: Pick<FleetWorld, 'members'>): EventNote | undefined {
  const event = (reason: string, note: string): EventNote => ({ type: 'Normal', reason, action: 'Scale', note });
  if (!('kind' in action) || action.kind !== ValidatorNode) return undefined;
  if (action.do === 'delete') {
    const wasTemporary = members.some(({ node }) => node.metadata.name === action.key.name && isTemporary(node));
    return event(
      'ValidatorRemoved',
      `Deleted ${action.key.name} after ${wasTemporary ? 'the others were replaced' : 'it was drained'}.`,
    );
  }
  if (action.do !== 'apply') return undefined;
  const { metadata, spec } = action.object as ValidatorNode;
  const { name } = metadata;
  const before = members.find(({ node }) => node.metadata.name === name)?.node;
  if (before === undefined)
    return event(
      'ValidatorCreated',
      `Created ${name}${isTemporary({ metadata }) ? ' to hold the chunks while the others are replaced' : ''}.`,
    );
  if (mustStop({ metadata })) return event('ValidatorStopped', `Stopping ${name}. Its volume and keys are kept.`);
  if (mustStop(before) && !spec.cordon) return event('ValidatorStarted', `Starting ${name} again.`);
  if (spec.cordon)
    return event(
      'ValidatorCordoned',
      `Draining ${name}: its chunks are copied to other validators before it is removed.`,
    );
  return event('ValidatorUpdated', `Updated ${name} to the fleet's template.`);
}

/** The event if a fleet has fallen asleep, or has woken. It tells the cause, which the status soon replaces. */
export function sleepEvents(before: SleepStatus | undefined, next: SleepStatus | undefined): readonly EventNote[] {
  if (next === undefined || (before?.phase === 'Asleep') === (next.phase === 'Asleep')) return [];
  const reason = next.phase === 'Asleep' ? 'FellAsleep' : 'WokeUp';
  return [{ type: 'Normal', reason, action: 'Scale', note: next.message ?? 'No Model needs the pods.' }];
}
