/** The conditions of a Model that is suspended, or whose fleets have no pods. Pure. */
import { REASONS, wakeCommand } from '../../api/index.ts';
import { isServed, isSuspended } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import type { Findings } from './findings.ts';
import { SUSPENDED } from './improving.ts';
import { areAsleep, type ModelWorld } from './world.ts';

const VALIDATORS_ASLEEP = 'The validators are asleep. A new export or another change of the spec wakes them.';

/** A condition that cannot hold while all validators are stopped. */
export function stopped(type: string, world: ModelWorld): DesiredCondition {
  if (areAsleep(world)) return falseCondition(type, REASONS.Asleep, VALIDATORS_ASLEEP);
  return falseCondition(
    type,
    REASONS.ScaledToZero,
    `The validators of network ${world.model.spec.network} are scaled to zero or suspended. The model is kept on their volumes, and continues when they run again.`,
  );
}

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
export function readyAsleep(world: ModelWorld, serving: DesiredCondition): DesiredCondition {
  if (!isServed(world.model.spec) || serving.status === 'True')
    return trueCondition('Ready', REASONS.Asleep, VALIDATORS_ASLEEP);
  const isHeld = serving.reason === REASONS.Asleep && holdsRequests(world);
  return { ...serving, type: 'Ready', status: isHeld ? 'True' : 'False' };
}

/** Condition Ready where `spec.suspend` decides it. Other suspended Models are ready as usual, since they still answer. */
export function readySuspended({ model, versions }: Findings): DesiredCondition | undefined {
  if (model.spec.suspend !== true) return undefined;
  if (!isSuspended(model)) {
    const message = 'Training goes on, since other owners or a buyer count on this Model. Remove spec.suspend.';
    return falseCondition('Ready', REASONS.SuspendRefused, message);
  }
  if (isServed(model.spec)) return undefined;
  return (versions.version === undefined ? falseCondition : trueCondition)('Ready', REASONS.Suspended, SUSPENDED);
}
