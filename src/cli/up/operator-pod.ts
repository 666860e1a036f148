/** Runs the operator in an embedded cluster, as a pod: embedded clusters have no Deployments. */

import { systemNamespace } from '../../client/cluster/find-kubeconfig.ts';
import { failed } from '../../client/errors.ts';
import { type Client, type Existing, Namespace, Pod } from '../../lib/kube/index.ts';
import type { Io } from '../io.ts';
import { isPodReady } from '../pod/ready.ts';

const name = 'murmuration-operator';
const key = { namespace: systemNamespace, name };
const fieldManager = 'murmur-up';
/** How long the operator may take to become ready. */
const READY_TIMEOUT_MS = 300_000;
const POLL_MS = 100;

type PollIo = Pick<Io, 'now' | 'wait' | 'signal'>;

/** The pod of the Helm chart's Deployment, without fields that an embedded cluster ignores, such as security contexts. */
export const operatorPod = (image: string): Pod => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: {
    ...key,
    labels: {
      'app.kubernetes.io/name': 'murmuration',
      'app.kubernetes.io/instance': 'murmuration',
      'app.kubernetes.io/component': 'operator',
      'app.kubernetes.io/part-of': 'murmuration',
    },
  },
  spec: {
    automountServiceAccountToken: true,
    enableServiceLinks: false,
    terminationGracePeriodSeconds: 30,
    containers: [
      {
        name: 'operator',
        image,
        args: [
          'operator',
          `--namespace=${systemNamespace}`,
          '--leader-elect',
          '--metrics-address=:8080',
          '--health-address=:8081',
          `--image=${image}`,
        ],
        env: [
          { name: 'NODE_OPTIONS', value: '' },
          { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
          { name: 'POD_NAMESPACE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
        ],
        ports: [
          { name: 'metrics', containerPort: 8080, protocol: 'TCP' },
          { name: 'health', containerPort: 8081, protocol: 'TCP' },
        ],
        startupProbe: { httpGet: { path: '/healthz', port: 'health' }, periodSeconds: 1, failureThreshold: 300 },
        livenessProbe: {
          httpGet: { path: '/healthz', port: 'health' },
          periodSeconds: 10,
          timeoutSeconds: 5,
          failureThreshold: 6,
        },
        readinessProbe: { httpGet: { path: '/readyz', port: 'health' }, periodSeconds: 1, timeoutSeconds: 3 },
      },
    ],
  },
});

/** Makes sure that the operator pod exists and has this image. @returns what was done */
export async function installOperator(
  client: Client,
  image: string,
  io: PollIo,
): Promise<'installed' | 'upgraded' | 'unchanged'> {
  const present = await client.find(Pod, key);
  if (present !== undefined && imageOf(present) === image && present.metadata.deletionTimestamp === undefined) {
    return 'unchanged';
  }
  if (present === undefined) {
    await client.apply(
      Namespace,
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: systemNamespace } },
      { fieldManager },
    );
  } else {
    await client.delete(Pod, key);
    while ((await client.find(Pod, key)) !== undefined) await io.wait(POLL_MS, io.signal);
  }
  await client.create(Pod, operatorPod(image), { fieldManager });
  return present === undefined ? 'installed' : 'upgraded';
}

/** Deletes the operator pod. @returns whether it existed */
export async function removeOperator(client: Client): Promise<boolean> {
  if ((await client.find(Pod, key)) === undefined) return false;
  await client.delete(Pod, key);
  return true;
}

const imageOf = (pod: Existing<Pod>): string | undefined => pod.spec?.containers[0]?.image;

/** Waits until the operator is ready. @throws CommandError with the reason if it fails or takes too long */
export async function operatorReady(client: Client, { now, wait, signal }: PollIo): Promise<void> {
  const startedAt = now();
  for (;;) {
    const pod = await client.find(Pod, key);
    if (pod !== undefined && isPodReady(pod)) return;
    const [container] = pod?.status?.containerStatuses ?? [];
    const isFailing = (container?.restartCount ?? 0) >= 3;
    if (isFailing || now() - startedAt > READY_TIMEOUT_MS) {
      const ended = container?.lastState?.terminated;
      const why =
        ended === undefined
          ? 'its pod reports no reason'
          : `it ended with exit code ${ended.exitCode}${ended.message === undefined ? '' : `: ${ended.message}`}`;
      throw failed(
        `The operator did not become ready: ${why}.`,
        `Read its log: kubectl -n ${systemNamespace} logs ${name}. To start over: murmur down`,
      );
    }
    await wait(POLL_MS, signal);
  }
}
