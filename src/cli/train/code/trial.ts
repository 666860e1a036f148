/** `--validators`: a fleet of that size, in a network of its own. Pure. */
import { usageError } from '../../../client/errors.ts';
import type { Cluster } from '../cluster.ts';
import { type FleetChoice, trialNetwork } from '../fleet.ts';

/** Each is a process on this machine, with one for the code beside it. */
const MAX_VALIDATORS = 16;

/** @throws CommandError if such a fleet cannot be created */
export function trialOf(validators: number | undefined, { isOwn, context }: Cluster): { readonly network?: string } {
  if (validators === undefined) return {};
  if (!isOwn)
    throw usageError(
      `--validators creates a fleet, which murmur does not do in the cluster "${context}".`,
      'Add --embedded to try the code on this machine, or scale your own fleet.',
    );
  if (validators > MAX_VALIDATORS)
    throw usageError(`--validators can be at most ${MAX_VALIDATORS}.`, 'For more, apply a ValidatorFleet.');
  return { network: trialNetwork(validators) };
}

/** @throws CommandError if somebody has scaled the fleet */
export function checkTrialSize(wanted: number | undefined, { network, validators }: FleetChoice, where: string): void {
  if (wanted === undefined || wanted === validators) return;
  throw usageError(
    `The network ${network} has ${validators} validators instead of ${wanted}.`,
    `Scale it back: kubectl scale vf ${network}-trainers --replicas ${wanted} ${where}`,
  );
}
