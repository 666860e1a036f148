/** Lists which objects of a manifest are not ready yet, and why. Pure. */

import { count, plural } from '../../client/numbers.ts';
import type { FleetState, ModelLine } from '../fleet/state.ts';
import { plateauText, targetText } from '../render/fleet.ts';
import { storingText } from '../render/pretrained.ts';

/** Names of the objects in a manifest. */
export interface ObjectNames {
  readonly models: readonly string[];
  readonly fleets: readonly string[];
  readonly nodes: readonly string[];
}

/** One phrase per object that is not ready; empty when all are. A model has to reach its target, or be Ready if it has none. */
export function missingOf(state: FleetState, names: ObjectNames): readonly string[] {
  return [
    ...names.models.flatMap((name) => missingOfModel(state, name) ?? []),
    ...names.fleets.flatMap((name) => missingOfFleet(state, name) ?? []),
    ...names.nodes.flatMap((name) => missingOfNode(state, name) ?? []),
  ];
}

/** The models that cannot reach their targets, because training has stopped early or at the privacy budget. */
export const stoppedShort = (state: FleetState, names: ObjectNames): readonly ModelLine[] =>
  state.models.filter(
    ({ name, target, earlyStopped, budgetSpent, epochsCompleted, code, converged }) =>
      names.models.includes(name) &&
      target !== undefined &&
      (earlyStopped || budgetSpent || epochsCompleted || code?.completed) &&
      !converged,
  );

function missingOfModel(state: FleetState, name: string): string | undefined {
  const model = state.models.find((one) => one.name === name);
  if (model === undefined) return `model ${name} is not in the cluster`;
  const storing = model.ready ? undefined : storingText(model);
  if (storing !== undefined) return `model ${name} is ${storing}`;
  if (model.target === undefined && !model.ready) return `model ${name} is not ready`;
  // The weights in training of a pretrained model do not answer requests.
  const isUnusable = model.pretrained !== undefined && !model.servingOnly && model.version === undefined;
  if (isUnusable && (model.target === undefined || model.converged))
    return `model ${name} has no certified version yet`;
  if (model.target === undefined) return undefined;
  const { replicated, total } = model.shards;
  if (model.converged) {
    return replicated >= total
      ? undefined
      : `model ${name} has ${count(replicated)} of ${plural(total, 'shard')} replicated`;
  }
  const after = (model.updates ?? 0) === 0 ? 'no updates yet' : `after ${plural(model.updates ?? 0, 'update')}`;
  const plateau = plateauText(model);
  return `model ${name} has ${targetText(model)} (${plateau === undefined ? after : `${after}, ${plateau}`})`;
}

function missingOfFleet(state: FleetState, name: string): string | undefined {
  const fleet = state.fleets.find((one) => one.name === name);
  if (fleet === undefined) return `fleet ${name} is not in the cluster`;
  if (fleet.ready && fleet.readyReplicas >= fleet.desiredReplicas) return undefined;
  return `fleet ${name} has ${count(fleet.readyReplicas)} of ${plural(fleet.desiredReplicas, 'validator')} ready`;
}

function missingOfNode(state: FleetState, name: string): string | undefined {
  const node = state.validators.find((one) => one.name === name);
  if (node === undefined) return `validator ${name} is not in the cluster`;
  return node.ready ? undefined : `validator ${name} is not ready (${node.readyText})`;
}
