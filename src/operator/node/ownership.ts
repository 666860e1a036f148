import { LABELS } from '../../api/index.ts';
import { controllerOf, type KubeObject, type Pod, type Service } from '../../lib/kube/index.ts';
import type { ValidatorNode } from '../kinds.ts';

/** Whether the object is controlled by this ValidatorNode (by uid). */
export const isControlledBy = (object: Pod | Service, node: ValidatorNode): boolean =>
  controllerOf(object)?.uid === node.metadata.uid;

/** Whether the object belonged to an earlier ValidatorNode of the same name, which no longer exists. */
export const isFromPredecessor = (object: Pod | Service, node: ValidatorNode): boolean => {
  const owner = controllerOf(object);
  return owner?.kind === 'ValidatorNode' && owner.name === node.metadata.name && owner.uid !== node.metadata.uid;
};

/** Whether the object was created for a ValidatorNode of this name. Retained objects outlive their ValidatorNode. */
export const isLabelled = (object: KubeObject, node: ValidatorNode): boolean =>
  object.metadata.labels?.[LABELS.node] === node.metadata.name;
