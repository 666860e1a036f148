/** The training pod of one validator and Model, and its serving pods. Pure. */
import { posix } from 'node:path';
import { ANNOTATIONS, CODE_FILES, CODE_VARIABLES, LABELS, nodeConfigOf, PORTS, type Runtime } from '../../api/index.ts';
import { parseQuantity } from '../../lib/base/index.ts';
import { ownerReference, type Pod } from '../../lib/kube/index.ts';
import { APP_NAME, managed } from '../labels.ts';
import { containerResources, hardened } from '../node/children/container.ts';
import { withPullSecrets } from '../node/children/pull-secrets.ts';
import { strategicMerge } from '../node/children/strategic-merge.ts';
import { userIds } from '../node/children/user-ids.ts';
import { isGpuResource } from '../node/gpu.ts';
import { digestOf } from '../reconcile/digest.ts';
import { FAILURES } from './ended-pod.ts';
import { claimsIn } from './runtime.ts';
import { tokenSecretName } from './token.ts';
import { type CodeWorld, purposeOf, type Trainer, validatorOf } from './world.ts';

type PodSpec = NonNullable<Pod['spec']>;
type Container = PodSpec['containers'][number];

/** The code has nothing to save, and its successor may be waiting for the GPU. */
const GRACE_SECONDS = 5;

/** Leaves room for a suffix within the 63 characters of a host name. */
const MAX_PREFIX_LENGTH = 54;

/** Without it, Karpenter moves the pod to save a node, and the code trains its round again. */
const DO_NOT_DISRUPT = 'karpenter.sh/do-not-disrupt';

const MOUNTS = [
  { name: 'murmuration', mountPath: CODE_FILES.folder },
  { name: 'token', mountPath: posix.dirname(CODE_FILES.token), readOnly: true },
  { name: 'tmp', mountPath: '/tmp' },
];

/** A pod with another hash is replaced. The validator's image is no part of it, so an upgrade interrupts no round. */
export const trainingPodHash = (world: CodeWorld, trainer: Trainer, runtime: Runtime): string =>
  digestOf({
    code: world.code,
    predictor: world.predictor,
    localSteps: world.predictor === undefined ? world.model.spec.learning.localSteps : undefined,
    token: world.tokenDigest,
    runtime: { ...runtime, allowCode: undefined, serving: undefined },
    pullSecrets: [trainer.node.spec.imagePullSecrets, world.setting.pullSecrets ?? []],
    sharesClaim: sharesClaim(trainer, runtime),
  });

/**
 * The pod lacks the labels of a validator, so no Service, disruption budget or policy for peers selects it.
 * @param failures how many pods before it have ended in a row
 */
export function buildTrainingPod(world: CodeWorld, trainer: Trainer, runtime: Runtime, failures: number): Pod {
  const { model, setting, predictor } = world;
  const validator = trainer.node.metadata.name;
  const { metadata: extra, spec: patch } = runtime.podTemplate ?? {};
  const hash = trainingPodHash(world, trainer, runtime);
  const merged = strategicMerge(podSpec(world, trainer, runtime), patch) as PodSpec;
  const spec = sharesClaim(trainer, runtime) ? besideValidator(merged, validator) : merged;
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: generatedName(world, validator, hash),
      namespace: model.metadata.namespace ?? '',
      labels: {
        ...extra?.labels,
        ...managed,
        [APP_NAME]: `murmuration-${purposeOf(world)}`,
        [LABELS.trainingModel]: model.metadata.name,
        ...(predictor === undefined
          ? { [LABELS.trainingFor]: validator }
          : { [LABELS.servingFor]: validator, [LABELS.predictor]: predictor }),
      },
      annotations: {
        ...(predictor === undefined && { [DO_NOT_DISRUPT]: 'true' }),
        ...extra?.annotations,
        [ANNOTATIONS.podHash]: hash,
        [FAILURES]: String(failures),
      },
      ownerReferences: [ownerReference(model)],
    },
    spec: withPullSecrets(spec, setting.pullSecrets),
  };
}

/**
 * A finalizer can hold a predecessor for long, so the name depends on the pods that are still there. Unlike with a random name, a
 * request that is repeated creates no second pod.
 */
function generatedName({ model, pods, predictor }: CodeWorld, validator: string, hash: string): string {
  const predecessors = pods.filter((pod) => validatorOf(pod) === validator).map(({ metadata }) => metadata.uid);
  const suffix = digestOf([model.metadata.uid, validator, hash, predecessors.toSorted()]).slice(0, 8);
  return `${`${model.metadata.name}-${predictor === undefined ? '' : 'serving-'}${validator}`.slice(0, MAX_PREFIX_LENGTH)}-${suffix}`;
}

function podSpec({ model, code, setting, predictor }: CodeWorld, { node }: Trainer, runtime: Runtime): PodSpec {
  const { imagePullSecrets, imagePullPolicy } = node.spec;
  const { requests = {}, limits = {}, gpu } = runtime.resources ?? {};
  const command = code.command ?? runtime.command;
  const connection = [
    { name: CODE_VARIABLES.url, value: `http://${node.metadata.name}.${node.metadata.namespace}.svc:${PORTS.code}` },
    { name: CODE_VARIABLES.tokenFile, value: CODE_FILES.token },
    ...(predictor === undefined ? [] : [{ name: CODE_VARIABLES.predictor, value: predictor }]),
  ];
  // Validators know only the settings of the present code. Kubernetes would replace $(NAME).
  const config = JSON.stringify({
    config: code.config ?? {},
    nodeConfig: nodeConfigOf(code, node.metadata.name),
  }).replaceAll('$', '\\u0024');
  const prepare: Container = {
    name: 'prepare',
    image: node.spec.image ?? setting.image,
    imagePullPolicy,
    args: ['code', 'prepare', '--into', CODE_FILES.folder, ...(code.upload === undefined ? [] : ['--upload'])],
    env: connection,
    securityContext: hardened,
    // A quota on limits.cpu requires a limit for each container.
    resources: {
      requests: { cpu: '10m', memory: '128Mi' },
      limits: { memory: '768Mi', ...('cpu' in limits && { cpu: '500m' }) },
    },
    volumeMounts: MOUNTS,
  };
  const main: Container = {
    name: 'code',
    image: code.image ?? runtime.image,
    ...(command !== undefined && { command: [...command] }),
    ...(code.upload !== undefined && { workingDir: CODE_FILES.upload }),
    env: [
      ...connection,
      { name: CODE_VARIABLES.validator, value: node.metadata.name },
      ...(predictor === undefined ? [] : [{ name: CODE_VARIABLES.config, value: config }]),
      { name: 'PYTHONPATH', value: CODE_FILES.python },
      { name: 'PYTHONUNBUFFERED', value: '1' },
      { name: 'HOME', value: '/tmp' },
      // The image has no entry for the user id, and PyTorch asks for a name.
      { name: 'USER', value: 'murmuration' },
      // The images of PyTorch ask for all GPUs, which NVIDIA's runtime would give outside of any quota.
      ...(holdsGpu(runtime) ? [] : [{ name: 'NVIDIA_VISIBLE_DEVICES', value: 'void' }]),
      // Libraries count the cores of the Node, and their threads would be throttled.
      ...(limits.cpu === undefined ? [] : [{ name: 'OMP_NUM_THREADS', value: threadsOf(limits.cpu) }]),
    ],
    securityContext: hardened,
    resources: containerResources({ requests, limits, gpu }),
    // Data loaders pass batches through shared memory, of which a container has only 64 MiB by default.
    volumeMounts: [...MOUNTS, { name: 'shm', mountPath: '/dev/shm' }],
  };
  return {
    restartPolicy: 'Never',
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    terminationGracePeriodSeconds: GRACE_SECONDS,
    securityContext: {
      runAsNonRoot: true,
      ...(!setting.clusterUserIds && userIds),
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    },
    ...(imagePullSecrets.length > 0 && { imagePullSecrets }),
    ...(gpu?.resourceClaims && { resourceClaims: gpu.resourceClaims }),
    initContainers: [prepare],
    containers: [main],
    volumes: [
      { name: 'murmuration', emptyDir: {} },
      { name: 'token', secret: { secretName: tokenSecretName(model.metadata.name), defaultMode: 0o440 } },
      { name: 'tmp', emptyDir: {} },
      { name: 'shm', emptyDir: { medium: 'Memory' } },
    ],
  };
}

const threadsOf = (cpu: string | number): string => String(Math.max(1, Math.floor(parseQuantity(String(cpu)))));

/** Whether the runtime asks for a GPU, in its own field or in its template. */
export function holdsGpu({ resources, podTemplate }: Runtime): boolean {
  const { containers = [] } = strategicMerge({ containers: [] }, podTemplate?.spec) as Partial<PodSpec>;
  const patched = Array.isArray(containers) ? containers.find((one) => one?.name === 'code')?.resources : undefined;
  const limits = Object.keys({ ...resources?.limits, ...patched?.limits });
  return resources?.gpu !== undefined || limits.some(isGpuResource) || (patched?.claims?.length ?? 0) > 0;
}

const sharesClaim = ({ exclusiveClaims }: Trainer, { podTemplate }: Runtime): boolean =>
  claimsIn(podTemplate?.spec).some((name) => exclusiveClaims.has(name));

function besideValidator(spec: PodSpec, validator: string): PodSpec {
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { [LABELS.node]: validator } } };
  const others = spec.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [others, term].flat() };
  return strategicMerge(spec, { affinity: { podAffinity } }) as PodSpec;
}
