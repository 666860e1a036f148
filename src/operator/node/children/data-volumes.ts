import { type DataSource, MOUNTS, PROXY_FOLDER } from '../../../api/index.ts';
import type { Pod } from '../../../lib/kube/index.ts';
import type { ValidatorNode } from '../../kinds.ts';
import { modelMountPath, volumeName } from '../../objects/pod-volumes.ts';

type PodSpec = NonNullable<Pod['spec']>;
type Volume = NonNullable<PodSpec['volumes']>[number];
type VolumeMount = NonNullable<PodSpec['containers'][number]['volumeMounts']>[number];

/** What the models of a network need to have mounted. */
export interface ModelFiles {
  /** Data sources of the models in the network. */
  readonly sources: readonly DataSource[];
  /** The PersistentVolumeClaims of these sources that exist. A pod with a missing one would never be scheduled. */
  readonly claims: ReadonlySet<string>;
  /** Keys of Secrets with access tokens of hubs. */
  readonly tokens?: readonly { readonly name: string; readonly key: string }[];
}

export interface DataVolume {
  readonly volume: Volume;
  readonly mount: VolumeMount;
}

/** A volume for each ConfigMap and PersistentVolumeClaim with files of a model, for each Secret with tokens, and for the validator's own data. */
export function dataVolumes(own: ValidatorNode['spec']['data'], setting: ModelFiles): readonly DataVolume[] {
  const configMaps = new Set(setting.sources.flatMap(({ configMap }) => (configMap ? [configMap.name] : [])));
  const claims = new Set(setting.sources.flatMap(({ claim }) => (claim ? [claim.claimName] : [])));
  const secrets = Map.groupBy(setting.tokens ?? [], ({ name }) => name);
  return [
    ...[...configMaps].sort().map(modelVolume),
    ...[...claims]
      .sort()
      .filter((name) => setting.claims.has(name))
      .map((name) => claimVolume(name, `${MOUNTS.data}/claim/${name}`)),
    ...[...secrets.keys()].sort().map((name) => tokenVolume(name, secrets.get(name) ?? [])),
    ...(own?.configMap === undefined ? [] : [configMapVolume(own.configMap, `${MOUNTS.data}/own`)]),
    ...(own?.claimName === undefined ? [] : [claimVolume(own.claimName, `${MOUNTS.data}/own`)]),
  ];
}

const modelVolume = (name: string): DataVolume => configMapVolume(name, modelMountPath(name));

/** Optional, so that a missing ConfigMap stops only the model that needs it, and not the whole validator. */
function configMapVolume(name: string, mountPath: string): DataVolume {
  const volume = volumeName('configmap', name, mountPath);
  return {
    volume: { name: volume, configMap: { name, optional: true } },
    mount: { name: volume, mountPath, readOnly: true },
  };
}

/** Only the named keys, since the Secret may hold more. Optional, like a ConfigMap. */
function tokenVolume(secretName: string, tokens: readonly { readonly key: string }[]): DataVolume {
  const mountPath = `${MOUNTS.data}/secret/${secretName}`;
  const volume = volumeName('secret', secretName, mountPath);
  const items = [...new Set(tokens.map(({ key }) => key))].sort().map((key) => ({ key, path: key }));
  return {
    volume: { name: volume, secret: { secretName, items, defaultMode: 0o440, optional: true } },
    mount: { name: volume, mountPath, readOnly: true },
  };
}

/** Not optional: without its proxy, a seat would dial directly and blame the network. */
export const proxyVolume = (secretName: string): DataVolume => ({
  volume: { name: 'seat-proxy', secret: { secretName, defaultMode: 0o440 } },
  mount: { name: 'seat-proxy', mountPath: `${MOUNTS.data}/${PROXY_FOLDER}`, readOnly: true },
});

function claimVolume(claimName: string, mountPath: string): DataVolume {
  const volume = volumeName('claim', claimName, mountPath);
  return {
    volume: { name: volume, persistentVolumeClaim: { claimName, readOnly: true } },
    mount: { name: volume, mountPath, readOnly: true },
  };
}
