/** Paths of an embedded cluster, by its name. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { kubeconfigOf } from '../../client/cluster/find-kubeconfig.ts';
import { cacheFolder } from '../../client/folders.ts';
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

export function clusterPaths(name: string, env: Io['env']): ClusterPaths {
  const folder = join(cacheFolder(env), `embedded-${name}`);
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
