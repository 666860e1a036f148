/** The names of the volumes with data, by which a pod's spec shows the ConfigMaps that it mounts for Models. */
import { MOUNTS } from '../../api/index.ts';
import type { Pod } from '../../lib/kube/index.ts';
import { digestOf } from '../reconcile/digest.ts';

type Volume = NonNullable<NonNullable<Pod['spec']>['volumes']>[number];

/** Where a pod mounts a ConfigMap with files of a Model. */
export const modelMountPath = (configMap: string): string => `${MOUNTS.data}/configmap/${configMap}`;

/** Volume names are shorter than object names and have no dots, so the object's name is included as a digest. */
export const volumeName = (kind: string, name: string, mountPath: string): string =>
  `${kind}-${digestOf({ name, mountPath })}`;

export const isModelVolume = ({ name, configMap }: Volume): boolean =>
  configMap?.name !== undefined && name === volumeName('configmap', configMap.name, modelMountPath(configMap.name));

/** The ConfigMaps that a pod mounts for Models. */
export const mountedConfigMaps = (pod: Pod): readonly string[] =>
  (pod.spec?.volumes ?? []).filter(isModelVolume).flatMap(({ configMap }) => configMap?.name ?? []);
