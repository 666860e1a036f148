import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import type { Connection } from '../../client/cluster/connection.ts';
import type { ClientIo } from '../../client/io.ts';
import { defineKind, type KubeObject, Pod } from '../../lib/kube/index.ts';
import { type Finding, findingsOf } from '../doctor/finding.ts';
import { readLines } from '../logs/read-lines.ts';

const POLL_MS = 1_000;
/** With the pull of an image of several GB. */
const JOB_MS = 1_200_000;
/** An autoscaler may add a node in this time. */
const SCHEDULING_MS = 300_000;
const DELETE_MS = 10_000;
const STUCK = /^(ImagePullBackOff|InvalidImageName|ErrImageNeverPull|CrashLoopBackOff|CreateContainer\w*Error)$/;

interface Job extends KubeObject {
  readonly spec: {
    readonly backoffLimit: number;
    readonly activeDeadlineSeconds: number;
    readonly ttlSecondsAfterFinished: number;
    readonly template: { readonly spec: NonNullable<Pod['spec']> };
  };
}
const Job = defineKind<Job>({ group: 'batch', version: 'v1', kind: 'Job', plural: 'jobs', namespaced: true });

const level = z.enum(['ok', 'warning', 'error', 'unknown']);
const printed = z.object({
  findings: z.array(z.looseObject({ check: z.string(), level, message: z.string() })).min(1),
});
const { error } = findingsOf('gpu');

type Cluster = Pick<Connection, 'client' | 'transport' | 'namespace'>;

/** Runs the check in a Job, which is deleted afterwards, also after Ctrl-C. */
export async function runJob(
  cluster: Cluster,
  spec: NonNullable<Pod['spec']>,
  io: ClientIo,
): Promise<readonly Finding[]> {
  const { client, namespace } = cluster;
  const metadata = { namespace, name: `murmur-gpu-check-${randomBytes(3).toString('hex')}` };
  // Of a pod that a quota or a policy refuses, a Job would tell only in events.
  await client.rehearse(Pod, { apiVersion: 'v1', kind: 'Pod', metadata, spec });
  await client.create(Job, {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata,
    spec: { backoffLimit: 0, activeDeadlineSeconds: JOB_MS / 1000, ttlSecondsAfterFinished: 600, template: { spec } },
  });
  try {
    io.note(`Job ${metadata.name} checks the GPU with ${(spec.initContainers ?? spec.containers)[0]?.image}.`);
    return await follow(cluster, metadata.name, io);
  } finally {
    await client.with({ signal: AbortSignal.timeout(DELETE_MS) }).delete(Job, metadata);
  }
}

async function follow(cluster: Cluster, job: string, io: ClientIo): Promise<readonly Finding[]> {
  const { client, namespace } = cluster;
  const since = io.now();
  let state = 'It has no pod.';
  for (; io.now() - since < JOB_MS; await io.wait(POLL_MS, io.signal)) {
    const [pod] = (await client.list(Pod, { namespace, selector: { labels: { 'job-name': job } } })).items;
    const { phase, conditions = [], initContainerStatuses = [], containerStatuses = [] } = pod?.status ?? {};
    if (pod !== undefined && (phase === 'Succeeded' || phase === 'Failed')) return resultOf(cluster, pod, io.signal);
    const stuck = [...initContainerStatuses, ...containerStatuses].find((one) =>
      STUCK.test(one.state?.waiting?.reason ?? ''),
    );
    if (stuck !== undefined) {
      const { reason, message = reason } = stuck.state?.waiting ?? {};
      return [
        error(
          `Image ${stuck.image} does not start: ${message}`,
          'Correct --image, or the images and pull secrets of the fleet.',
        ),
      ];
    }
    const unscheduled = conditions.find(({ type, status }) => type === 'PodScheduled' && status === 'False');
    const next = unscheduled
      ? `Its pod waits for a node: ${unscheduled.message}`
      : pod
        ? `Its pod is ${phase}.`
        : state;
    if (next !== state) io.note(next);
    state = next;
    if (pod?.spec?.nodeName === undefined && io.now() - since > SCHEDULING_MS)
      return [error(`The Job has not started. ${state}`, 'It needs a free GPU. Add a node, or scale a fleet down.')];
  }
  return [
    error(`The Job has not ended in ${JOB_MS / 60_000} minutes. ${state}`, 'Run it again when the node has the image.'),
  ];
}

async function resultOf({ transport, namespace }: Cluster, pod: Pod, signal: AbortSignal): Promise<readonly Finding[]> {
  const ended = pod.status?.containerStatuses?.[0]?.state?.terminated;
  const lines: string[] = [];
  const request = { namespace, pod: pod.metadata.name, container: 'check', tail: 1000 };
  if (ended !== undefined) for await (const { text } of readLines(transport, request, signal)) lines.push(text);
  try {
    return printed.parse(JSON.parse(lines.findLast((line) => line.startsWith('{')) ?? '')).findings;
  } catch {
    const why = [ended?.reason ?? pod.status?.message, ...lines.slice(-3)].join(' ').slice(0, 500);
    return [error(`The Job has ended without a result: ${why}`, 'Use an image of this release, and check the node.')];
  }
}
