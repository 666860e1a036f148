import type { KubeObject } from '../../json.ts';
import { asRecord } from '../../json.ts';
import { type Resource, resourceText } from '../../resource.ts';

/** Rules for writes that differ between built-in kinds. */

const GROUPS_WITH_GENERATION = ['policy', 'apiextensions.k8s.io'];
const NO_UNCONDITIONAL_UPDATE = [
  'leases.coordination.k8s.io',
  'poddisruptionbudgets.policy',
  'customresourcedefinitions.apiextensions.k8s.io',
];

/** Whether a built-in kind has metadata.generation. */
export const hasGeneration = (resource: Resource): boolean =>
  GROUPS_WITH_GENERATION.includes(resource.group) || resourceText(resource) === 'pods';

/** Whether updates of a built-in kind require a resourceVersion. */
export const needsVersion = (resource: Resource): boolean => NO_UNCONDITIONAL_UPDATE.includes(resourceText(resource));

/** Whether new objects keep their status. Kubelets create nodes with a status. */
export const keepsStatusOnCreate = (resource: Resource): boolean => resourceText(resource) === 'nodes';

/** Adds the finalizer of new namespaces, which is removed when they are empty. */
export function withNamespaceFinalizer(resource: Resource, object: KubeObject): KubeObject {
  if (resourceText(resource) !== 'namespaces') return object;
  const spec = asRecord(object.spec);
  return { ...object, spec: { ...spec, finalizers: spec.finalizers ?? ['kubernetes'] } };
}
