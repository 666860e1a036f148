import { findCondition, NODE_CONDITIONS, REASONS } from '../../api/index.ts';
import { parseQuantity } from '../../lib/base/index.ts';
import type { PersistentVolumeClaim } from '../../lib/kube/index.ts';
import { type DesiredCondition, falseCondition, trueCondition, unknownCondition } from '../reconcile/conditions.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import type { NodeWorld } from './world.ts';

const TYPE = NODE_CONDITIONS.VolumeSized;

/** The requested size of the volume. */
export const sizeOf = (volume: PersistentVolumeClaim): string => volume.spec?.resources?.requests?.storage ?? '0';

/** Whether a refusal is about the size of a volume that exists. The validator keeps running with the current size. */
export const isAboutSize = ({ volume }: Pick<NodeWorld, 'volume'>, { kind }: Refusal): boolean =>
  volume !== undefined && kind === 'PersistentVolumeClaim';

/** `status.volumeSize`, down to which `storage.size` can be lowered. It is 0 while the volume is refused, for example by a quota. */
export function volumeSizeOf({ volume, refused }: Pick<NodeWorld, 'volume' | 'refused'>): string | undefined {
  if (volume !== undefined) return sizeOf(volume);
  return refused.some(({ kind }) => kind === 'PersistentVolumeClaim') ? '0' : undefined;
}

/** Condition VolumeSized: False if the volume has another size than the spec, and cannot get it. Ready does not depend on it. */
export function volumeCondition(world: Pick<NodeWorld, 'node' | 'volume' | 'refused'>): DesiredCondition {
  const { node, volume, refused } = world;
  if (volume === undefined) return unknownCondition(TYPE, REASONS.Pending, 'The volume has not been created yet.');
  const [has, wants] = [sizeOf(volume), node.spec.storage.size];
  const [hasBytes, wantsBytes] = [parseQuantity(has), parseQuantity(wants)];
  if (hasBytes === wantsBytes) return trueCondition(TYPE, REASONS.Reconciled, 'The volume has the size of the spec.');
  const goesOn = `The validator goes on with a volume of ${has}, not of ${wants}`;
  if (hasBytes > wantsBytes)
    return falseCondition(
      TYPE,
      REASONS.VolumeNotResized,
      `${goesOn}: a volume cannot shrink. Set spec.storage.size to ${has}.`,
    );
  const refusal = refused.find((one) => isAboutSize(world, one));
  if (refusal !== undefined) return falseCondition(TYPE, REASONS.VolumeNotResized, `${goesOn}: ${refusal.message}`);
  const before = findCondition(node, TYPE);
  return before?.status === 'False' && before.observedGeneration === node.metadata.generation
    ? falseCondition(TYPE, REASONS.VolumeNotResized, before.message)
    : unknownCondition(TYPE, REASONS.InProgress, `The volume grows from ${has} to ${wants}.`);
}
