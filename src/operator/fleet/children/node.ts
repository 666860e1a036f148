import { API_VERSION, LABELS, nodeName } from '../../../api/index.ts';
import { ownerReference } from '../../../lib/kube/index.ts';
import type { ValidatorFleet, ValidatorNode } from '../../kinds.ts';
import { managed } from '../../labels.ts';
import { digestOf } from '../../reconcile/digest.ts';

const cache = new WeakMap<object, string>();

/** Hash of the fleet's current template. */
export function templateHash({ spec }: ValidatorFleet): string {
  const hash = cache.get(spec.template) ?? digestOf(spec.template);
  cache.set(spec.template, hash);
  return hash;
}

/**
 * The ValidatorNode with this ordinal, made from the template. `cordon` and `paused` are left out if they are false, so that
 * users can cordon or pause a single validator of a fleet.
 */
export function buildNode(fleet: ValidatorFleet, ordinal: number): ValidatorNode {
  const { metadata, spec } = fleet.spec.template;
  const { namespace } = fleet.metadata;
  const { cordon, paused, ...rest } = spec;
  return {
    apiVersion: API_VERSION,
    kind: 'ValidatorNode',
    metadata: {
      name: nodeName(fleet.metadata.name, ordinal),
      ...(namespace === undefined ? {} : { namespace }),
      labels: {
        ...metadata.labels,
        ...managed,
        [LABELS.fleet]: fleet.metadata.name,
        [LABELS.network]: spec.network,
        [LABELS.templateHash]: templateHash(fleet),
      },
      ...(Object.keys(metadata.annotations).length === 0 ? {} : { annotations: { ...metadata.annotations } }),
      ownerReferences: [ownerReference(fleet)],
    },
    // The API server fills in the defaults.
    spec: { ...rest, ...(cordon ? { cordon } : {}), ...(paused ? { paused } : {}) } as ValidatorNode['spec'],
  };
}
