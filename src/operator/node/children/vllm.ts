import { MOUNTS, type ValidatorNodeSpec, VLLM_IMAGE } from '../../../api/index.ts';
import type { Pod } from '../../../lib/kube/index.ts';
import { containerResources, hardened } from './container.ts';
import { VLLM_SUPERVISOR } from './vllm-supervisor.ts';

type PodSpec = NonNullable<Pod['spec']>;
type Container = PodSpec['containers'][number];

const ENV = {
  VLLM_ALLOW_RUNTIME_LORA_UPDATING: '1',
  VLLM_NO_USAGE_STATS: '1',
  DO_NOT_TRACK: '1',
  HF_HUB_OFFLINE: '1',
  // Its processes meet on loopback.
  VLLM_HOST_IP: '127.0.0.1',
  GLOO_SOCKET_IFNAME: 'lo',
  NCCL_SOCKET_IFNAME: 'lo',
  // The image does not know the pod's user, whose name torch asks for.
  USER: 'vllm',
  HOME: '/tmp',
};

const MODELS = { name: 'vllm-models', mountPath: `${MOUNTS.vllm}/models` };
const RUN = { name: 'vllm-run', mountPath: `${MOUNTS.vllm}/run` };

/** The user's `--quantization` replaces the validator's. So the details that the validator gives for its own must go too. */
const quantizationReset = (args: readonly string[]): readonly string[] =>
  args.some((arg) => /^(--quantization|-q)(=|$)/.test(arg)) ? ['--quantization-config={}'] : [];

/** Adds vLLM as a native sidecar, which stops after the validator has finished its answers. It sees no keys and no data. */
export function withVllm(pod: PodSpec, spec: Pick<ValidatorNodeSpec, 'vllm' | 'imagePullPolicy'>): PodSpec {
  if (spec.vllm === undefined) return pod;
  const { image = VLLM_IMAGE, args = [], resources } = spec.vllm;
  const { count = 1, resourceClaims = [] } = resources.gpu ?? {};
  // NVIDIA's images would otherwise see all GPUs of the node.
  const env = { ...ENV, ...(resources.gpu === undefined && { NVIDIA_VISIBLE_DEVICES: 'void' }) };
  const sidecar: Container = {
    name: 'vllm',
    image,
    imagePullPolicy: spec.imagePullPolicy,
    restartPolicy: 'Always',
    command: ['python3', '-c', VLLM_SUPERVISOR],
    args: [MOUNTS.vllm, ...(count > 1 ? [`--tensor-parallel-size=${count}`] : []), ...quantizationReset(args), ...args],
    env: Object.entries(env).map(([name, value]) => ({ name, value })),
    securityContext: hardened,
    resources: containerResources(resources),
    volumeMounts: [
      { ...MODELS, readOnly: true },
      RUN,
      { name: 'vllm-tmp', mountPath: '/tmp' },
      { name: 'vllm-shm', mountPath: '/dev/shm' },
    ],
  };
  // A claim that the validator names too is shared with it.
  const claims = resourceClaims.filter(({ name }) => !pod.resourceClaims?.some((one) => one.name === name));
  return {
    ...pod,
    ...(claims.length > 0 && { resourceClaims: [...(pod.resourceClaims ?? []), ...claims] }),
    initContainers: [sidecar, ...(pod.initContainers ?? [])],
    containers: pod.containers.map((validator) => ({
      ...validator,
      args: [...(validator.args ?? []), '--vllm', MOUNTS.vllm],
      volumeMounts: [...(validator.volumeMounts ?? []), MODELS, RUN],
    })),
    volumes: [
      ...(pod.volumes ?? []),
      { name: MODELS.name, emptyDir: {} },
      { name: RUN.name, emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } },
      { name: 'vllm-tmp', emptyDir: {} },
      { name: 'vllm-shm', emptyDir: { medium: 'Memory' } },
    ],
  };
}
