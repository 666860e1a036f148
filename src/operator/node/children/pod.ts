import {
  ANNOTATIONS,
  FILES,
  GRANTS_VARIABLE,
  grantedKeys,
  isServer,
  keySecretName,
  MOUNTS,
  PORTS,
  STAKE_KEY_VARIABLE,
} from '../../../api/index.ts';
import { ownerReference, type Pod } from '../../../lib/kube/index.ts';
import type { ValidatorNode } from '../../kinds.ts';
import { convictedLabels, names, PEER_ID, STAKE_KEY, validatorLabels } from '../../labels.ts';
import { GRACE_SECONDS } from '../../objects/pod.ts';
import { isConvicted } from '../../objects/stake.ts';
import { QUEUE_LABEL } from '../../queue/queued-pod.ts';
import { canonical, digestOf } from '../../reconcile/digest.ts';
import { withoutCloudIdentity } from './cloud-identity.ts';
import { containerResources, hardened } from './container.ts';
import { type DataVolume, dataVolumes, type ModelFiles, proxyVolume } from './data-volumes.ts';
import { withPullSecrets } from './pull-secrets.ts';
import { changeSigner, withSignerContext } from './signer-context.ts';
import { strategicMerge } from './strategic-merge.ts';
import { userIds, withoutUserIds } from './user-ids.ts';
import { withVllm } from './vllm.ts';

/** Enough for a quick start. Afterwards the signer needs far less. */
const SIGNER_CPU = '500m';

type PodSpec = NonNullable<Pod['spec']>;
type Container = PodSpec['containers'][number];

/** What a pod depends on besides its ValidatorNode. */
export interface PodSetting extends ModelFiles {
  /** The sources with pretrained models. A server mounts no others. */
  readonly bases?: ModelFiles['sources'];
  /** The Secret of `spec.proxy` of the Network, and the names of the seats, which alone get it. */
  readonly proxy?: { readonly secret: string; readonly seats: readonly string[] };
  /** Default image: that of the operator. */
  readonly image: string;
  /** Peer id of the authority key that signs charters. */
  readonly authority: string;
  /** Secrets with registry credentials, in addition to those of the spec. */
  readonly pullSecrets?: readonly string[];
  /** Whether the cluster assigns user and group ids, as OpenShift does. */
  readonly clusterUserIds?: boolean;
}

/**
 * What a pod takes from its ValidatorNode. `cordon` and `paused` are not part of it, so the controllers of fleets and of
 * ValidatorNodes compute the same hash, and neither switch replaces a pod.
 */
export interface PodSource {
  readonly name: string;
  readonly namespace: string;
  /** Labels that the pod has whatever its template says. */
  readonly labels: Readonly<Record<string, string>>;
  readonly spec: Omit<ValidatorNode['spec'], 'cordon' | 'paused'>;
}

function podSource(node: ValidatorNode): PodSource {
  const { name, namespace = '' } = node.metadata;
  const { cordon, paused, ...spec } = node.spec;
  return { name, namespace, labels: validatorLabels(node), spec };
}

/** The planned part of a pod. A pod that was made from another plan is replaced. */
interface PodPlan {
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly spec: PodSpec;
}

function podPlan(source: PodSource, setting: PodSetting, base = podSpec(source, setting)): PodPlan {
  const { metadata: extra, spec: patch } = source.spec.podTemplate ?? {};
  const { queue } = source.spec;
  return {
    labels: { ...extra?.labels, ...source.labels, ...(queue !== undefined && { [QUEUE_LABEL]: queue }) },
    annotations: { ...extra?.annotations },
    spec: strategicMerge(base, patch) as PodSpec,
  };
}

const cache = new WeakMap<PodSetting, WeakMap<ValidatorNode, string>>();

/**
 * Hash of the pod that the ValidatorNode would get now. Pods with another hash are replaced, so the same input must give the
 * same hash in every release. Computed once for each ValidatorNode and setting.
 */
export function plannedPodHash(node: ValidatorNode, setting: PodSetting): string {
  const known = cache.get(setting) ?? new WeakMap<ValidatorNode, string>();
  cache.set(setting, known);
  const hash = known.get(node) ?? digestOf(podPlan(podSource(node), setting));
  known.set(node, hash);
  return hash;
}

/** The planned pod, with the hash of the plan in an annotation. @param volume uid of its claim */
export function buildPod(node: ValidatorNode, setting: PodSetting, volume?: string): Pod {
  const { name, namespace } = node.metadata;
  const source = podSource(node);
  const plan = podPlan(source, setting);
  const { peerId, stake: { publicKey } = {} } = node.status ?? {};
  // These settings are not part of the hash, so that a change replaces no running pod.
  const { spec: planned } = setting.clusterUserIds
    ? podPlan(source, setting, withoutUserIds(podSpec(source, setting)))
    : plan;
  const context = { authority: setting.authority, network: `${source.namespace}/${node.spec.network}`, volume };
  const spec = withSignerContext(withSignerLimit(withPullSecrets(planned, setting.pullSecrets)), context);
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      ...(namespace === undefined ? {} : { namespace }),
      labels: { ...plan.labels, ...(isConvicted(node) && convictedLabels) },
      annotations: {
        ...withoutCloudIdentity(plan.annotations, node.spec),
        // Not part of the hash, so that pods of earlier releases are not replaced for it.
        ...(publicKey === undefined ? {} : { [STAKE_KEY]: publicKey }),
        ...(peerId === undefined ? {} : { [PEER_ID]: peerId }),
        [ANNOTATIONS.podHash]: digestOf(plan),
      },
      ownerReferences: [ownerReference(node)],
    },
    spec: publicKey === undefined ? spec : withStakeKey(spec, publicKey),
  };
}

/** A quota on limits.cpu requires a limit for each container. So if the validator has one, its signer gets one too. */
function withSignerLimit(spec: PodSpec): PodSpec {
  // A pod template can make `containers` anything. The API server then says what is wrong.
  const containers: readonly (Container | null)[] = Array.isArray(spec.containers) ? spec.containers : [];
  const isLimited = containers.some((one) => one?.name === 'validator' && one.resources?.limits?.cpu);
  if (!isLimited) return spec;
  return changeSigner(spec, (signer) => ({
    ...signer,
    resources: { ...signer.resources, limits: { cpu: SIGNER_CPU, ...signer.resources?.limits } },
  }));
}

/** Tells the signer which key is reserved for it. Like the annotation, this is not part of the hash. */
function withStakeKey(spec: PodSpec, value: string): PodSpec {
  return changeSigner(spec, (signer) => ({
    ...signer,
    env: [...(signer.env ?? []), { name: STAKE_KEY_VARIABLE, value }],
  }));
}

function podSpec(source: PodSource, setting: PodSetting): PodSpec {
  const { name, spec } = source;
  const { imagePullSecrets, resources } = spec;
  const keyOwner = { metadata: { name }, spec };
  const claims = resources.gpu?.resourceClaims;
  const tokens = [...(setting.tokens ?? []), ...grantedKeys(spec.grants)];
  const sources = isServer(source) ? (setting.bases ?? []) : setting.sources;
  const proxy = setting.proxy?.seats.includes(name) ? [proxyVolume(setting.proxy.secret)] : [];
  const data = [...dataVolumes(spec.data, { ...setting, sources, tokens }), ...proxy];
  const stake = { name: 'stake', secret: { secretName: keySecretName(keyOwner, 'stake'), defaultMode: 0o440 } };
  const pod: PodSpec = {
    hostname: name,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    terminationGracePeriodSeconds: GRACE_SECONDS,
    securityContext: {
      runAsNonRoot: true,
      ...userIds,
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    },
    ...(imagePullSecrets.length === 0 ? {} : { imagePullSecrets }),
    ...(claims === undefined ? {} : { resourceClaims: claims }),
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: 'kubernetes.io/hostname',
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: { matchLabels: { 'app.kubernetes.io/name': 'murmuration-validator' } },
      },
    ],
    ...(isServer(source) ? {} : { initContainers: [signer(source, setting)] }),
    containers: [validator(source, setting, data)],
    volumes: [
      { name: 'data', persistentVolumeClaim: { claimName: names.volume(name) } },
      { name: 'identity', secret: { secretName: keySecretName(keyOwner, 'identity'), defaultMode: 0o440 } },
      ...(isServer(source) ? [] : [stake]),
      { name: 'charter', configMap: { name: names.charter(spec.network), optional: true } },
      { name: 'run', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } },
      { name: 'tmp', emptyDir: {} },
      ...data.map(({ volume }) => volume),
    ],
  };
  return withVllm(pod, spec);
}

/** The only container that can read the stake key. A native sidecar, so it starts before the validator and stops after it. */
function signer(source: PodSource, setting: PodSetting): Container {
  return {
    name: 'signer',
    image: source.spec.image ?? setting.image,
    imagePullPolicy: source.spec.imagePullPolicy,
    restartPolicy: 'Always',
    args: [
      'signer',
      ...['--key', FILES.stakeKey],
      ...['--socket', FILES.signerSocket],
      ...['--state-dir', MOUNTS.state],
    ],
    securityContext: hardened,
    startupProbe: {
      // The cheapest possible check: on a busy node, a probe delays the start that it waits for.
      exec: { command: ['test', '-S', FILES.signerSocket] },
      periodSeconds: 1,
      failureThreshold: 60,
    },
    resources: { requests: { cpu: '10m', memory: '64Mi' }, limits: { memory: '192Mi' } },
    volumeMounts: [
      { name: 'stake', mountPath: MOUNTS.stakeKey, readOnly: true },
      { name: 'run', mountPath: MOUNTS.run },
      { name: 'data', mountPath: MOUNTS.state },
    ],
  };
}

function validator(source: PodSource, setting: PodSetting, data: readonly DataVolume[]): Container {
  const { name, namespace } = source;
  const { network, backend, grants } = source.spec;
  const env = [
    // CUDA then shows no device, whatever the image and the node have.
    ...(backend === 'cpu' ? [{ name: 'CUDA_VISIBLE_DEVICES', value: '-1' }] : []),
    ...(grants === undefined ? [] : [{ name: GRANTS_VARIABLE, value: literalJson(grants) }]),
  ];
  return {
    name: 'validator',
    image: source.spec.image ?? setting.image,
    imagePullPolicy: source.spec.imagePullPolicy,
    args: [
      'validator',
      ...['--name', name],
      ...['--network', `${namespace}/${network}`],
      ...['--authority', setting.authority],
      ...['--identity', FILES.identityKey],
      ...['--charter', FILES.charter],
      ...['--state-dir', MOUNTS.validatorState],
      ...(isServer(source) ? ['--role', 'server'] : ['--signer', FILES.signerSocket]),
      ...['--listen', `/ip4/0.0.0.0/tcp/${PORTS.p2p}`],
      ...['--http', `0.0.0.0:${PORTS.http}`],
      ...['--mounts', MOUNTS.data],
      ...ownDataArgs(source.spec.data),
    ],
    // An empty list would replace running pods.
    ...(env.length === 0 ? {} : { env }),
    securityContext: hardened,
    ports: [
      { name: 'p2p', containerPort: PORTS.p2p, protocol: 'TCP' },
      { name: 'lines', containerPort: PORTS.lines, protocol: 'TCP' },
      { name: 'http', containerPort: PORTS.http, protocol: 'TCP' },
    ],
    // A start can take minutes on a busy node. After that, a pod is unready when probes fail for 15 s.
    startupProbe: { httpGet: { path: '/healthz', port: 'http' }, periodSeconds: 1, failureThreshold: 180 },
    readinessProbe: { httpGet: { path: '/readyz', port: 'http' }, periodSeconds: 2, failureThreshold: 7 },
    livenessProbe: {
      httpGet: { path: '/healthz', port: 'http' },
      periodSeconds: 10,
      timeoutSeconds: 5,
      failureThreshold: 6,
    },
    resources: containerResources(source.spec.resources),
    volumeMounts: [
      { name: 'identity', mountPath: MOUNTS.identityKey, readOnly: true },
      { name: 'charter', mountPath: MOUNTS.charter, readOnly: true },
      { name: 'data', mountPath: MOUNTS.validatorState, subPath: 'validator' },
      { name: 'run', mountPath: MOUNTS.run },
      { name: 'tmp', mountPath: '/tmp' },
      ...data.map(({ mount }) => mount),
    ],
  };
}

/** Kubernetes expands $(NAME) and $$ in arguments and variables. */
const literalJson = (value: object): string => canonical(value).replaceAll('$', '\\u0024');

/** Flags only if they say something, so that other pods stay as they are. Older images would drop a mapping in `--own-reading`. */
function ownDataArgs(data: PodSource['spec']['data']): readonly string[] {
  if (data === undefined) return [];
  const { file, label, dialect, mapping } = data;
  const reading = literalJson({ label, dialect });
  return [
    ...['--own-data', `${MOUNTS.data}/own/${file}`],
    ...((label ?? dialect) ? ['--own-reading', reading] : []),
    ...(mapping ? ['--own-mapping', literalJson(mapping)] : []),
  ];
}
