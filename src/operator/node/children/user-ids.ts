import type { Pod } from '../../../lib/kube/index.ts';

type PodSpec = NonNullable<Pod['spec']>;

/** User and group of every process in the image. */
const USER = 65_532;

/** With `fsGroup` the processes can read the mounted keys and write to the volume. */
export const userIds = { runAsUser: USER, runAsGroup: USER, fsGroup: USER } as const;

/** Leaves the ids to the cluster. The default policy of OpenShift assigns a range to each namespace and rejects all others. */
export function withoutUserIds(spec: PodSpec): PodSpec {
  const { runAsUser, runAsGroup, fsGroup, ...rest } = spec.securityContext ?? {};
  return { ...spec, securityContext: rest };
}
