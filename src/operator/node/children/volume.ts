import type { PersistentVolumeClaim } from '../../../lib/kube/index.ts';
import type { ValidatorNode } from '../../kinds.ts';
import { names, retainedLabels } from '../../labels.ts';

/**
 * The validator's volume. It has no owner reference, so the garbage collector never deletes it: only the finalizer does, if
 * `storage.retain` is Delete.
 */
export function buildVolume(node: ValidatorNode): PersistentVolumeClaim {
  const { name, namespace } = node.metadata;
  const { size, storageClassName } = node.spec.storage;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: names.volume(name),
      ...(namespace === undefined ? {} : { namespace }),
      labels: retainedLabels(node),
    },
    spec: {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: size } },
      ...(storageClassName === undefined ? {} : { storageClassName }),
    },
  };
}
