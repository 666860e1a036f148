/** Computes the files of ConfigMap, Secret, downward API and projected volumes. */

import type { DownwardApiFile, KeyToPath, Volume, VolumeProjection } from '../../pod.ts';
import { type EnvContext, fieldOf } from '../pod/environment.ts';
import type { FileContent, Files } from './atomic-folder.ts';

/** A volume cannot be set up, or not yet. */
export class VolumeError extends Error {
  override readonly name = 'VolumeError';
}

export interface VolumeContext extends Omit<EnvContext, 'allocatable'> {
  readonly token: () => string;
  /** Certificate of the API server, PEM. */
  readonly ca: string;
}

const DEFAULT_MODE = 0o644;

/** The files of a volume, undefined for other types of volumes. @throws VolumeError */
export function contentOf(volume: Volume, context: VolumeContext): Files | undefined {
  const { secret, configMap, projected, downwardAPI } = volume;
  const project = (sources: readonly VolumeProjection[], mode = DEFAULT_MODE): Files =>
    new Map(sources.flatMap((source) => projectedFiles(source, mode, context)));
  if (secret !== undefined)
    return project([{ secret: { ...secret, name: secret.secretName ?? '' } }], secret.defaultMode);
  if (configMap !== undefined) return project([{ configMap }], configMap.defaultMode);
  if (downwardAPI !== undefined) return project([{ downwardAPI }], downwardAPI.defaultMode);
  return projected && project(projected.sources ?? [], projected.defaultMode);
}

type File = readonly [path: string, content: FileContent];

function projectedFiles(source: VolumeProjection, mode: number, context: VolumeContext): readonly File[] {
  const { secret, configMap, downwardAPI, serviceAccountToken } = source;
  const { config, ca, token } = context;
  if (secret !== undefined)
    return selectedFiles('secret', secret.name ?? '', config.secret(secret.name ?? ''), secret, mode);
  if (configMap !== undefined) {
    const name = configMap.name ?? '';
    // This ConfigMap exists in every namespace of a Kubernetes cluster.
    const rootCa = name === 'kube-root-ca.crt' ? new Map([['ca.crt', Buffer.from(ca)]]) : undefined;
    return selectedFiles('configmap', name, config.configMap(name) ?? rootCa, configMap, mode);
  }
  if (serviceAccountToken !== undefined)
    return [[serviceAccountToken.path, { data: Buffer.from(token()), mode: 0o600 }]];
  return (downwardAPI?.items ?? []).map((item: DownwardApiFile) => [
    item.path,
    {
      data: Buffer.from(item.fieldRef === undefined ? '' : fieldOf(item.fieldRef.fieldPath, context)),
      mode: item.mode ?? mode,
    },
  ]);
}

function selectedFiles(
  kind: string,
  name: string,
  data: ReadonlyMap<string, Buffer> | undefined,
  { items, optional = false }: { readonly items?: readonly KeyToPath[]; readonly optional?: boolean },
  mode: number,
): readonly File[] {
  if (data === undefined) {
    if (optional) return [];
    throw new VolumeError(`${kind} "${name}" not found`);
  }
  if (items === undefined || items.length === 0) return [...data].map(([key, bytes]) => [key, { data: bytes, mode }]);
  return items.flatMap((item): readonly File[] => {
    const bytes = data.get(item.key);
    if (bytes !== undefined) return [[item.path, { data: bytes, mode: item.mode ?? mode }]];
    if (optional) return [];
    throw new VolumeError(`references non-existent ${kind} key: ${item.key}`);
  });
}
