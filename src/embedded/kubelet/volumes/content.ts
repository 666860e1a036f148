/** Computes the files of ConfigMap, Secret, downward API and projected volumes. */

import type { DownwardItem, Item, Pod, Projected, Volume } from '../../pod.ts';
import { type Config, fieldOf } from '../pod/environment.ts';
import type { FileContent, Files } from './atomic-folder.ts';

/** A volume cannot be set up, or not yet. */
export class VolumeProblem extends Error {
  override readonly name = 'VolumeProblem';
}

export interface ContentSetting {
  readonly pod: Pod;
  readonly config: Config;
  readonly podIp: string;
  readonly hostIp: string;
  readonly token: () => string;
  /** Certificate of the API server, PEM. */
  readonly ca: string;
}

const usualMode = 0o644;

/** The files of a volume, undefined for other types of volumes. @throws VolumeProblem */
export function contentOf(volume: Volume, setting: ContentSetting): Files | undefined {
  const { secret, configMap, projected, downwardAPI } = volume;
  if (secret !== undefined) {
    return new Map(
      projectedFiles(
        { secret: { ...secret, name: secret.secretName ?? '' } },
        secret.defaultMode ?? usualMode,
        setting,
      ),
    );
  }
  if (configMap !== undefined)
    return new Map(projectedFiles({ configMap }, configMap.defaultMode ?? usualMode, setting));
  if (downwardAPI !== undefined) {
    return new Map(projectedFiles({ downwardAPI }, downwardAPI.defaultMode ?? usualMode, setting));
  }
  if (projected === undefined) return undefined;
  const mode = projected.defaultMode ?? usualMode;
  return new Map((projected.sources ?? []).flatMap((source) => projectedFiles(source, mode, setting)));
}

type File = readonly [path: string, content: FileContent];

function projectedFiles(source: Projected, mode: number, setting: ContentSetting): readonly File[] {
  const { secret, configMap, downwardAPI, serviceAccountToken } = source;
  const { config, ca, token } = setting;
  if (secret !== undefined) return chosen('secret', secret.name ?? '', config.secret(secret.name ?? ''), secret, mode);
  if (configMap !== undefined) {
    const name = configMap.name ?? '';
    // This ConfigMap exists in every namespace of a Kubernetes cluster.
    const usual = name === 'kube-root-ca.crt' ? new Map([['ca.crt', Buffer.from(ca)]]) : undefined;
    return chosen('configmap', name, config.configMap(name) ?? usual, configMap, mode);
  }
  if (serviceAccountToken !== undefined)
    return [[serviceAccountToken.path, { data: Buffer.from(token()), mode: 0o600 }]];
  return (downwardAPI?.items ?? []).map((item: DownwardItem) => [
    item.path,
    {
      data: Buffer.from(item.fieldRef === undefined ? '' : fieldOf(item.fieldRef.fieldPath, setting)),
      mode: item.mode ?? mode,
    },
  ]);
}

function chosen(
  kind: string,
  name: string,
  data: ReadonlyMap<string, Buffer> | undefined,
  { items, optional = false }: { readonly items?: readonly Item[]; readonly optional?: boolean },
  mode: number,
): readonly File[] {
  if (data === undefined) {
    if (optional) return [];
    throw new VolumeProblem(`${kind} "${name}" not found`);
  }
  if (items === undefined || items.length === 0) return [...data].map(([key, bytes]) => [key, { data: bytes, mode }]);
  return items.flatMap((item): readonly File[] => {
    const bytes = data.get(item.key);
    if (bytes !== undefined) return [[item.path, { data: bytes, mode: item.mode ?? mode }]];
    if (optional) return [];
    throw new VolumeProblem(`references non-existent ${kind} key: ${item.key}`);
  });
}
