import type { ValidatorNodeSpec } from '../../../api/index.ts';
import type { Pod } from '../../../lib/kube/index.ts';
import { containerResources, hardened } from './container.ts';
import { strategicMerge } from './strategic-merge.ts';
import { userIds } from './user-ids.ts';
import { withVllm } from './vllm.ts';

type PodSpec = NonNullable<Pod['spec']>;
type Spec = Pick<ValidatorNodeSpec, 'imagePullPolicy' | 'imagePullSecrets' | 'resources' | 'podTemplate' | 'vllm'>;

const SIZE = { requests: { cpu: '1', memory: '2Gi' }, limits: { cpu: '4', memory: '4Gi' } };

/**
 * The pod of `murmur doctor --gpu`. It has the GPU, nodes and variables of a validator with this spec, but no keys and no data.
 * With `vllm`, only the sidecar has a GPU.
 */
export function gpuCheckPod(spec: Spec, image: string, clusterUserIds: boolean): PodSpec {
  const { imagePullPolicy, imagePullSecrets, vllm } = spec;
  const template = (spec.podTemplate?.spec ?? {}) as Partial<PodSpec>;
  const { nodeSelector, tolerations, runtimeClassName, affinity: { nodeAffinity } = {} } = template;
  const gpu = vllm === undefined ? (spec.resources.gpu ?? { count: 1 }) : undefined;
  const pod: PodSpec = {
    restartPolicy: 'Never',
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: {
      runAsNonRoot: true,
      ...(!clusterUserIds && userIds),
      seccompProfile: { type: 'RuntimeDefault' },
      ...template.securityContext,
    },
    imagePullSecrets,
    tolerations: tolerations ?? [{ key: 'nvidia.com/gpu', operator: 'Exists' }],
    ...(nodeSelector && { nodeSelector }),
    ...(runtimeClassName && { runtimeClassName }),
    ...(nodeAffinity && { affinity: { nodeAffinity } }),
    ...(gpu?.resourceClaims && { resourceClaims: gpu.resourceClaims }),
    containers: [
      {
        name: 'check',
        image,
        imagePullPolicy,
        args: ['check-gpu', '-o', 'json'],
        env: template.containers?.find(({ name }) => name === 'validator')?.env ?? [],
        securityContext: hardened,
        resources: containerResources({ ...SIZE, gpu }),
        volumeMounts: [{ name: 'tmp', mountPath: '/tmp' }],
      },
    ],
    volumes: [{ name: 'tmp', emptyDir: {} }],
  };
  // The arguments of the spec are for the user's model.
  const withSidecar = withVllm(pod, { imagePullPolicy, vllm: vllm && { ...vllm, args: [] } });
  const env = vllm && template.initContainers?.find(({ name }) => name === 'vllm')?.env;
  return env === undefined
    ? withSidecar
    : (strategicMerge(withSidecar, { initContainers: [{ name: 'vllm', env }] }) as PodSpec);
}
