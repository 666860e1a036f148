/** Paths of an embedded cluster, by its name. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { kubeconfigOf } from '../../client/cluster/find-kubeconfig.ts';
import { dataFolder, dataPath, SALT_SECRET, takeFromCache } from '../../client/data-folder.ts';
import { failed, fileReason } from '../../client/errors.ts';
import type { Io } from '../io.ts';

/** Paths of one embedded cluster. */
export interface ClusterPaths {
  readonly name: string;
  /** Everything the cluster stores except its kubeconfig. Readable by its owner only. */
  readonly folder: string;
  /** Log of its process. */
  readonly log: string;
  /** File with the process id, image and address, see process-record.ts. */
  readonly record: string;
  readonly kubeconfig: string;
}

export const folderName = (cluster: string): string => `embedded-${cluster}`;

export function clusterPaths(name: string, env: Io['env']): ClusterPaths {
  const folder = dataPath(folderName(name), env);
  return {
    name,
    folder,
    log: join(folder, 'log'),
    record: join(folder, 'process.json'),
    kubeconfig: kubeconfigOf(name, env),
  };
}

/** Whether an embedded cluster of this name exists, running or not. */
export const clusterExists = ({ folder }: ClusterPaths): boolean => existsSync(folder);

/** Takes a cluster that does not run out of the cache, if it is there. @returns its paths @throws CommandError */
export async function movedFromCache({ name, folder }: ClusterPaths, env: Io['env']): Promise<ClusterPaths> {
  try {
    for (const one of [SALT_SECRET, folderName(name)]) await takeFromCache(one, env);
  } catch (error) {
    throw failed(
      `${folder} cannot be moved to ${dataFolder(env)}: ${fileReason(error)}.`,
      `Correct that, or leave it where it is: export MURMURATION_CACHE=${dirname(folder)}`,
    );
  }
  return clusterPaths(name, env);
}
