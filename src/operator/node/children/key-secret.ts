import type { Secret } from '../../../lib/kube/index.ts';
import type { ValidatorNode } from '../../kinds.ts';
import { MADE_FOR, names, retainedLabels } from '../../labels.ts';
import type { KeyKind } from '../../reconcile/action.ts';

/**
 * The Secret for a new key, still without the key. It has no owner reference, so the garbage collector never deletes it: only
 * the finalizer does.
 */
export function buildKeySecret(node: ValidatorNode, which: KeyKind): Secret {
  const { name, namespace, uid } = node.metadata;
  return {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: {
      name: names[which](name),
      ...(namespace === undefined ? {} : { namespace }),
      labels: retainedLabels(node),
      ...(uid === undefined ? {} : { annotations: { [MADE_FOR]: uid } }),
    },
    type: 'Opaque',
  };
}
