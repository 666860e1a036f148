import { LABELS } from '../../api/index.ts';
import { controllerOf, type Existing, type KubeObject } from '../../lib/kube/index.ts';
import { type ValidatorFleet, ValidatorNode } from '../kinds.ts';
import { isManaged } from '../labels.ts';
import type { Action } from '../reconcile/action.ts';
import { adoption } from '../reconcile/action.ts';
import type { FleetWorld } from './world.ts';

/**
 * Whether an object was created for an earlier fleet of the same name. After a restore from a backup, the fleet has a new uid, and some tools
 * remove owner references.
 */
export function isRestored(
  object: Existing<KubeObject>,
  { metadata: { name, uid } }: Existing<ValidatorFleet>,
): boolean {
  const owner = controllerOf(object);
  if (owner !== undefined) return owner.kind === 'ValidatorFleet' && owner.name === name && owner.uid !== uid;
  const { labels = {} } = object.metadata;
  return isManaged(labels) && labels[LABELS.fleet] === name;
}

/** Makes the fleet the owner of its restored validators. They keep their keys, volumes and status. */
export const planAdoption = ({ fleet, restored }: FleetWorld): readonly Action[] =>
  restored.map((node) => adoption(ValidatorNode, node, fleet));
