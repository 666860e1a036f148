// A small Kubernetes cluster inside this program, for one machine: an API server on loopback, and a
// kubelet that runs containers as child processes. It has the built-in kinds that the operator and kubectl need.
// It imports only the modules base, disk and api. The command line starts it.
import type { ClusterOptions, RunningCluster } from './start-cluster.ts';

export { inheritedEnv, proxyDigestOf } from './kubelet/pod/inherited-env.ts';
export { userEnv } from './kubelet/pod/user-env.ts';
export { identityOf, isOfThisBoot } from './kubelet/system-process.ts';
export { removeCluster } from './remove-cluster.ts';
export type { ClusterOptions, RunningCluster } from './start-cluster.ts';

/** Starts the cluster stored in a folder, or a new one. Loaded on demand, since removing a cluster does not need the code. */
export async function startCluster(options: ClusterOptions): Promise<RunningCluster> {
  return (await import('./start-cluster.ts')).startCluster(options);
}

/** See saved-objects.ts. Loaded on demand too. */
export async function savedObjects(folder: string): Promise<(resource: string) => readonly unknown[]> {
  return (await import('./saved-objects.ts')).savedObjects(folder);
}
