import type { KubeObject } from '../../json.ts';
import { asRecord } from '../../json.ts';
import { type Resource, resourceText } from '../../resource.ts';

/** Rules for writes that differ between built-in kinds. */

const COUNTING_GROUPS = ['apps', 'batch', 'networking.k8s.io', 'policy', 'apiextensions.k8s.io'];
const LOCKED = [
  'leases.coordination.k8s.io',
  'poddisruptionbudgets.policy',
  'customresourcedefinitions.apiextensions.k8s.io',
];

/** Whether a built-in kind has metadata.generation. */
export const countsGenerations = (resource: Resource): boolean =>
  COUNTING_GROUPS.includes(resource.group) || resourceText(resource) === 'pods';

/** Whether updates of a built-in kind require a resourceVersion. */
export const needsVersion = (resource: Resource): boolean => LOCKED.includes(resourceText(resource));

/** Whether new objects keep their status. Kubelets create nodes with a status. */
export const takesStatusAtFirst = (resource: Resource): boolean => resourceText(resource) === 'nodes';

/** Adds the finalizer of new namespaces, which is removed when they are empty. */
export function heldByCluster(resource: Resource, object: KubeObject): KubeObject {
  if (resourceText(resource) !== 'namespaces') return object;
  const spec = asRecord(object.spec);
  return { ...object, spec: { ...spec, finalizers: spec.finalizers ?? ['kubernetes'] } };
}
