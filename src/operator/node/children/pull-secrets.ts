import type { Pod } from '../../../lib/kube/index.ts';
import { isImageMissing } from '../pod-state.ts';

type PodSpec = NonNullable<Pod['spec']>;

/** Adds the pull secrets of the operator's setting to those of the validator. */
export function withPullSecrets(spec: PodSpec, names: readonly string[] = []): PodSpec {
  const own = spec.imagePullSecrets ?? [];
  const added = names.filter((name) => !own.some((secret) => secret.name === name)).map((name) => ({ name }));
  return added.length === 0 ? spec : { ...spec, imagePullSecrets: [...own, ...added] };
}

/**
 * Whether the pod cannot pull its image and was created without one of these pull secrets. Only such a pod is replaced for them,
 * since a running pod has its image.
 */
export function lacksPullSecret(pod: Pod, names: readonly string[] = []): boolean {
  const own = new Set(pod.spec?.imagePullSecrets?.map(({ name }) => name));
  return names.some((name) => !own.has(name)) && isImageMissing(pod);
}
