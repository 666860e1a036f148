/** Anvil as a pod of a kind cluster, in the namespace of the operator. */
import { dirname } from 'node:path';
import { kubeconfigOf, systemNamespace } from '../../client/cluster/find-kubeconfig.ts';
import { quiet, type ToolOptions, tool } from '../up/run-program.ts';
import { program, script } from '../up/settings.ts';
import { ANVIL_VERSION, anvilArguments, anvilProgram } from './anvil-program.ts';

const NAME = 'trial-chain';
const PORT = 8545;
const IMAGE = `murmuration-anvil:${ANVIL_VERSION}`;

/** The address for `spec.chain.rpc`. */
export const RPC_IN_KIND = `http://${NAME}.${systemNamespace}.svc:${PORT}`;

/** The chart's NetworkPolicy lets the operator reach pods with this label. */
const labels = { 'murmuration.dev/trial-chain': 'true' };
const metadata = { name: NAME, namespace: systemNamespace, labels };

const pod = {
  automountServiceAccountToken: false,
  enableServiceLinks: false,
  securityContext: {
    runAsNonRoot: true,
    runAsUser: 65532,
    runAsGroup: 65532,
    fsGroup: 65532,
    seccompProfile: { type: 'RuntimeDefault' },
  },
  containers: [
    {
      name: 'anvil',
      image: IMAGE,
      imagePullPolicy: 'Never',
      args: anvilArguments('/data', '0.0.0.0', PORT),
      ports: [{ name: 'rpc', containerPort: PORT }],
      readinessProbe: { tcpSocket: { port: 'rpc' }, periodSeconds: 2 },
      resources: { requests: { cpu: '20m', memory: '128Mi' }, limits: { memory: '1Gi' } },
      securityContext: {
        allowPrivilegeEscalation: false,
        readOnlyRootFilesystem: true,
        capabilities: { drop: ['ALL'] },
      },
      volumeMounts: [{ name: 'data', mountPath: '/data' }],
    },
  ],
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName: NAME } }],
};

const objects = [
  {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata,
    spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  },
  {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata,
    spec: {
      strategy: { type: 'Recreate' },
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: pod },
    },
  },
  { apiVersion: 'v1', kind: 'Service', metadata, spec: { selector: labels, ports: [{ name: 'rpc', port: PORT }] } },
  // Whoever reaches Anvil can change any balance.
  {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata,
    spec: {
      podSelector: { matchLabels: labels },
      policyTypes: ['Ingress', 'Egress'],
      ingress: [
        {
          from: [{ podSelector: { matchLabels: { 'app.kubernetes.io/component': 'operator' } } }],
          ports: [{ port: PORT }],
        },
      ],
    },
  },
];
const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects });

const kubectlOf = async (cluster: string, options: ToolOptions): Promise<readonly string[]> => [
  await program('kubectl', options),
  ...['--kubeconfig', kubeconfigOf(cluster, options.env), '--namespace', systemNamespace],
];

/** Builds and loads the image, and waits for the pod. */
export async function startPod(cluster: string, options: ToolOptions): Promise<void> {
  const anvil = await anvilProgram(options, 'linux');
  await script('image', ['anvil', dirname(anvil), IMAGE], options);
  await script('image', ['load', IMAGE, cluster], options);
  const kubectl = await kubectlOf(cluster, options);
  options.say?.(`waiting for the pod ${NAME} in namespace ${systemNamespace}`);
  await tool([...kubectl, 'apply', '--server-side', '--filename', '-'], { ...quiet(options), input });
  await tool([...kubectl, 'rollout', 'status', `deployment/${NAME}`, '--timeout', '5m'], quiet(options));
}

/** The command that forwards a port of 127.0.0.1 to the pod. */
export const forwardCommand = async (cluster: string, folder: string, port: number, options: ToolOptions) => [
  ...(await kubectlOf(cluster, options)),
  ...[
    '--cache-dir',
    `${folder}/kubectl`,
    'port-forward',
    '--address',
    '127.0.0.1',
    `service/${NAME}`,
    `${port}:${PORT}`,
  ],
];

/** Deletes the pod and its volume. */
export async function deletePod(cluster: string, options: ToolOptions): Promise<void> {
  const kubectl = await kubectlOf(cluster, options);
  await tool([...kubectl, 'delete', '--ignore-not-found', '--filename', '-'], { ...quiet(options), input });
}
