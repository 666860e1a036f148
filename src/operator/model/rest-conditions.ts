/** The conditions of a Model that is suspended, or whose fleets have no pods. Pure. */
import { isServed, REASONS, type Reason, wakeCommand } from '../../api/index.ts';
import { isSuspended } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import type { Findings } from './findings.ts';
import { SUSPENDED } from './improving.ts';
import { onKeptVolumes } from './kept-volumes.ts';
import { whyNothingToPull } from './lost-conditions.ts';
import { areAsleep, type ModelWorld } from './world.ts';

const VALIDATORS_ASLEEP = 'The validators are asleep. A new export or another change of the spec wakes them.';

/** A condition that cannot hold while all validators are stopped. */
export function stopped(type: string, world: ModelWorld): DesiredCondition {
  if (areAsleep(world)) return falseCondition(type, REASONS.Asleep, VALIDATORS_ASLEEP);
  return falseCondition(
    type,
    REASONS.ScaledToZero,
    whyNotStarted(world) ??
      `The validators of network ${world.model.spec.network} are scaled to zero or suspended. The model is kept on their volumes, and continues when they run again.`,
  );
}

/** Undefined unless the only validators that stay are new ones, as when all sleepers of a fleet were just deleted, or none stays. */
export const whyNotStarted = (world: Pick<ModelWorld, 'model' | 'learners'>): string | undefined =>
  world.learners.every(({ leaving, awaitsOthers }) => leaving || awaitsOthers)
    ? 'New validators start once those that have the model run again. See murmur status.'
    : onKeptVolumes(world);

/** Whether the Service of a Model leads to a pod that holds requests. */
const holdsRequests = ({ model, learners, others = [] }: ModelWorld): boolean =>
  model.spec.serving?.scaleToZero !== undefined &&
  [...learners, ...others].some(({ isOutOfService, isAsleep }) => isOutOfService !== true && isAsleep !== true);

/** Condition Serving while all that answer are asleep. */
export function servingAsleep(world: ModelWorld): DesiredCondition {
  const message = holdsRequests(world)
    ? 'The pods that answer are asleep. A request wakes them, and is held meanwhile.'
    : `The pods that answer are asleep, and no other is left to take a request. To wake them: ${wakeCommand(world.model)}`;
  return falseCondition('Serving', REASONS.Asleep, message);
}

/** Condition Ready while the trainers or the servers sleep. It is True if a request gets its answer (invariant 12). */
export function readyAsleep(found: Findings, serving: DesiredCondition): DesiredCondition {
  if (!isServed(found.model)) return readyToPull(found, REASONS.Asleep, VALIDATORS_ASLEEP);
  if (serving.status === 'True') return trueCondition('Ready', REASONS.Asleep, VALIDATORS_ASLEEP);
  const isHeld = serving.reason === REASONS.Asleep && holdsRequests(found);
  return { ...serving, type: 'Ready', status: isHeld ? 'True' : 'False' };
}

/** Condition Ready where `spec.suspend` decides it. Other suspended Models are ready as usual, since they still answer. */
export function readySuspended(found: Findings): DesiredCondition | undefined {
  const { model } = found;
  if (model.spec.suspend !== true) return undefined;
  if (!isSuspended(model)) {
    const message = 'Training goes on, since other owners or a buyer count on this Model. Remove spec.suspend.';
    return falseCondition('Ready', REASONS.SuspendRefused, message);
  }
  return isServed(model) ? undefined : readyToPull(found, REASONS.Suspended, SUSPENDED);
}

/** A Model that is neither served nor being trained is ready if it has a version to pull. */
function readyToPull(found: Findings, reason: Reason, message: string): DesiredCondition {
  const lost = whyNothingToPull(found);
  if (lost !== undefined) return falseCondition('Ready', REASONS.VersionLost, lost);
  if (found.versions.version === undefined)
    return falseCondition('Ready', reason, `${message} There is no version yet.`);
  return trueCondition('Ready', reason, message);
}
