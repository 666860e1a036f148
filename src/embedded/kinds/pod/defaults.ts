import { compareQuantities } from '../../../lib/base/index.ts';
import type { KubeObject } from '../../json.ts';
import type { Container, Pod, PodSpec, ResourceList, ResourceRequirements, Toleration, Volume } from '../../pod.ts';

const GATED = {
  type: 'PodScheduled',
  status: 'False',
  reason: 'SchedulingGated',
  message: 'Scheduling is blocked due to non-empty scheduling gates',
} as const;

/** Fills in defaults of a pod that depend on its other fields. */
export function setPodDefaults(object: KubeObject, before: KubeObject | undefined): KubeObject {
  const { spec, status } = object as Pod;
  const of = (container: Container): Container => setContainerDefaults(container, spec.hostNetwork === true);
  // old clients read the second, deprecated name of the field
  const account = spec.serviceAccountName ?? spec.serviceAccount;
  const full: PodSpec = {
    ...spec,
    ...(spec.containers === undefined ? {} : { containers: spec.containers.map(of) }),
    ...(spec.initContainers === undefined ? {} : { initContainers: spec.initContainers.map(of) }),
    ...(spec.volumes === undefined ? {} : { volumes: spec.volumes.map(setVolumeDefaults) }),
    ...(account === undefined ? {} : { serviceAccountName: account, serviceAccount: account }),
  };
  if (before !== undefined) return { ...object, spec: full };
  const gated = spec.schedulingGates?.length ? { conditions: [GATED] } : {};
  return {
    ...object,
    spec: full,
    status: { ...status, ...gated, phase: status?.phase ?? 'Pending', qosClass: qosOf(full) },
  };
}

function setContainerDefaults(container: Container, hostNetwork: boolean): Container {
  const { image = '', imagePullPolicy = isLatest(image) ? 'Always' : 'IfNotPresent', ports, resources } = container;
  return {
    ...container,
    imagePullPolicy,
    ...(resources?.limits === undefined ? {} : { resources: withRequests(resources) }),
    ...(ports === undefined || !hostNetwork
      ? {}
      : { ports: ports.map((port) => ({ ...port, hostPort: port.hostPort ?? port.containerPort })) }),
  };
}

/** Whether an image has the tag `latest`, explicitly or by default. */
function isLatest(image: string): boolean {
  if (image.includes('@')) return false;
  const tag = image.slice(image.lastIndexOf('/') + 1).split(':')[1] ?? 'latest';
  return tag === 'latest';
}

/** Requests default to the limits. */
const withRequests = (resources: ResourceRequirements): ResourceRequirements => ({
  ...resources,
  requests: { ...resources.limits, ...resources.requests },
});

function setVolumeDefaults(volume: Volume): Volume {
  return Object.keys(volume).length === 1 ? { ...volume, emptyDir: {} } : volume;
}

/** The quality of service class: Guaranteed, Burstable or BestEffort. */
function qosOf({ containers = [], initContainers = [] }: PodSpec): string {
  const all = [...containers, ...initContainers].map(({ resources }) => resources ?? {});
  const counted = (list: ResourceList = {}): readonly (readonly [string, string | number])[] =>
    ['cpu', 'memory'].flatMap((name) =>
      compareQuantities(list[name], 0) > 0 ? [[name, list[name] ?? ''] as const] : [],
    );
  if (all.every(({ requests, limits }) => [...counted(requests), ...counted(limits)].length === 0)) return 'BestEffort';
  const isGuaranteed = ({ requests, limits }: ResourceRequirements): boolean =>
    counted(limits).length === 2 &&
    counted(limits).every(([name, limit]) => compareQuantities(requests?.[name], limit) === 0);
  return all.every(isGuaranteed) ? 'Guaranteed' : 'Burstable';
}

const DEFAULT_TOLERATION_SECONDS = 300;

/** Default tolerations, which keep a pod on an unreachable node for a while. */
const DEFAULT_TOLERATIONS: readonly Toleration[] = ['not-ready', 'unreachable'].map((state) => ({
  key: `node.kubernetes.io/${state}`,
  operator: 'Exists',
  effect: 'NoExecute',
  tolerationSeconds: DEFAULT_TOLERATION_SECONDS,
}));

/** Adds the fields that the cluster sets on every new pod. */
export function admitPod(object: KubeObject): KubeObject {
  const { spec } = object as Pod;
  const { tolerations = [] } = spec;
  const isTolerated = ({ key }: Toleration): boolean =>
    tolerations.some(
      (one) => (one.key === key || one.key === undefined) && (one.effect ?? 'NoExecute') === 'NoExecute',
    );
  const added = DEFAULT_TOLERATIONS.filter((one) => !isTolerated(one));
  return {
    ...object,
    spec: {
      ...spec,
      priority: spec.priority ?? 0,
      preemptionPolicy: spec.preemptionPolicy ?? 'PreemptLowerPriority',
      ...(tolerations.length + added.length === 0 ? {} : { tolerations: [...tolerations, ...added] }),
    },
  };
}
