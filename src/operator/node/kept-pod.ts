/** Keeps a pod when Models with ConfigMaps come and go. See ADR 61. Pure. */
import type { Pod } from '../../lib/kube/index.ts';
import { podHashOf } from '../objects/pod.ts';
import { mountedConfigMaps } from '../objects/pod-volumes.ts';
import { oldReleaseOf, type ReceivedReport } from '../reports/received-report.ts';
import type { PodSetting } from './children/pod.ts';

interface Running {
  readonly pod: Pod | undefined;
  readonly received: ReceivedReport | undefined;
}

/**
 * The hash that a validator's pod should have. A new pod mounts the ConfigMaps of all Models. One that differs only in those stays,
 * unless it lacks one and has reported a release that cannot fetch it.
 */
export function wantedPodHash(
  hashOf: (setting: PodSetting) => string,
  setting: PodSetting,
  { pod, received }: Running,
): string {
  const planned = hashOf(setting);
  if (pod === undefined || planned === podHashOf(pod)) return planned;
  const mounted = mountedConfigMaps(pod);
  const lacksOne = setting.sources.some(({ configMap }) => configMap && !mounted.includes(configMap.name));
  if (lacksOne && received !== undefined && oldReleaseOf(received.report) !== undefined) return planned;
  const kept = hashOf(withConfigMaps(setting, mounted));
  return kept === podHashOf(pod) ? kept : planned;
}

const variants = new WeakMap<PodSetting, Map<string, PodSetting>>();

/** Equal results are the same object, by which hashes are cached. */
function withConfigMaps(setting: PodSetting, names: readonly string[]): PodSetting {
  const known = variants.get(setting) ?? new Map<string, PodSetting>();
  const variant = known.get(names.join()) ?? {
    ...setting,
    sources: [
      ...setting.sources.filter(({ configMap }) => configMap === undefined),
      ...names.map((name) => ({ configMap: { name, key: '' } })),
    ],
  };
  variants.set(setting, known.set(names.join(), variant));
  return variant;
}
