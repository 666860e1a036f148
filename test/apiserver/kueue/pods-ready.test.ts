/** Kueue's `waitForPodsReady`, with seconds in the place of its 30 minutes. See ADR 133. */

import { describe, expect, it } from 'vitest';
import { LABELS } from '../../../src/api/index.ts';
import { Pod } from '../../../src/lib/kube/index.ts';
import { inPlace } from '../../../src/operator/queue/queued-pod.ts';
import { patient } from '../../time-limits.ts';
import { fleet, untilSettled } from '../operator/stage.ts';
import { KUEUE_API } from './kueue.ts';
import {
  api,
  applyOwnCode,
  patchFleet,
  preempt,
  queued,
  setQuota,
  stage,
  startThree,
  suspendAndResume,
  untilMessage,
  untilWorkloads,
  useKueue,
  workloads,
} from './queued-fleet.ts';

const TIMEOUT_MS = patient(8_000);

useKueue({ waitForPodsReady: { timeout: `${TIMEOUT_MS}ms` } });

async function runningPods(): Promise<readonly string[]> {
  const { items } = await stage.client.list(Pod, { namespace: stage.namespace });
  return items
    .filter(({ metadata, status }) => status?.phase === 'Running' && metadata.deletionTimestamp === undefined)
    .map(({ metadata }) => `${metadata.name} ${metadata.uid}`);
}

const untilEvicted = (name: string, uid: string | undefined): Promise<unknown> =>
  stage.until(`Kueue has evicted ${name}`, async () => (await stage.get(Pod, name))?.metadata.uid !== uid, 60_000);

/** Waits until Kueue evicts a new pod that never gets ready. So the timeout has passed, and Kueue enforces it. */
async function outlastTimeout(): Promise<void> {
  const place = { queue: 'gpus', group: 'canary', role: 'canary', counts: { canary: 1 } };
  const spec = {
    containers: [{ name: 'idle', image: 'idle', resources: { requests: { cpu: '1' } } }],
    schedulingGates: [{ name: 'example.com/never' }],
  };
  const pod = inPlace({ apiVersion: 'v1', kind: 'Pod', metadata: stage.key('canary'), spec }, place);
  await untilEvicted('canary', (await stage.client.create(Pod, pod)).metadata.uid);
}

async function expectNoEviction(count: number): Promise<void> {
  await expect.poll(runningPods).toHaveLength(count);
  const before = await runningPods();
  await outlastTimeout();
  expect(await runningPods()).toEqual(before);
  // A group whose time began in the same second may be about to follow.
  const admitted = (await workloads()).filter(
    ({ metadata, status }) => status?.admission && metadata.name !== 'canary',
  );
  expect(admitted.map(({ status }) => status?.conditions)).toEqual([
    expect.arrayContaining([expect.objectContaining({ type: 'PodsReady', status: 'True' })]),
  ]);
}

const workloadPath = async (): Promise<string> =>
  `${KUEUE_API}/namespaces/${stage.namespace}/workloads/${(await workloads())[0]?.metadata.name}`;

const setReady = (name: string, status: 'True' | 'False'): Promise<unknown> =>
  stage.client.patchStatus(Pod, stage.key(name), { conditions: [{ type: 'Ready', status }] });

const STANDING = 'murmuration.dev/pod-group-standing';

const untilStanding = (name: string, standing: string): Promise<Pod> =>
  stage.until(`${name} is ${standing}`, async () => {
    const pod = await stage.get(Pod, name);
    return pod?.metadata.annotations?.[STANDING] === standing && pod;
  });

describe('Kueue does not evict', () => {
  it('a fleet that was scaled down, which can then grow into its quota again', async () => {
    await startThree();
    await patchFleet('flock', { replicas: 2 });
    await expectNoEviction(2);
    await patchFleet('flock', { replicas: 3 });
    await untilSettled(stage, 'flock', 3);
    await untilWorkloads('3 admitted');
  });

  it('a fleet with one validator that stays unready', async () => {
    await startThree();
    await setReady('flock-1', 'False');
    await expectNoEviction(3);
  });

  it('a fleet with a deleted pod on a lost node', async () => {
    await startThree();
    stage.kubelet.lost = true;
    await setReady('flock-1', 'False');
    await stage.client.delete(Pod, stage.key('flock-1'));
    await expectNoEviction(2);
  });

  it('a fleet whose update waits for quota, and the advice finishes the update', async () => {
    await startThree();
    await stage.apply(fleet('flock', 3, { ...queued(), podTemplate: { spec: { nodeSelector: { pool: 'new' } } } }));
    await untilWorkloads('1 waiting', '3 admitted');
    await expectNoEviction(2);
    await untilMessage('suspend the fleet and resume it');
    await suspendAndResume(3);
  });

  it('a fleet whose pods lack the patches, as those of 0.5.0 do', async () => {
    await startThree();
    await patchFleet('flock', { replicas: 2 });
    await untilSettled(stage, 'flock', 2);
    await stage.operator.stop();
    const annotations = { [STANDING]: null, 'kueue.x-k8s.io/pod-group-total-count': '3' };
    const labels = { 'kueue.x-k8s.io/pod-group-pod-index': null };
    for (const name of ['flock-0', 'flock-1'])
      await stage.client.patch(Pod, stage.key(name), { metadata: { annotations, labels } });
    await expect.poll(async () => JSON.stringify(await workloads())).toContain('WaitForRecovery');
    await stage.restart();
    await expectNoEviction(2);
    expect(stage.kubelet.started).toHaveLength(3);
  });

  it('a fleet that has lost its majority, if a pod becomes ready as the status asks', async () => {
    await startThree();
    for (const name of ['flock-1', 'flock-2']) await setReady(name, 'False');
    await untilMessage('Unless more pods become ready');
    await setReady('flock-1', 'True');
    await expectNoEviction(3);
    expect(stage.kubelet.started).toHaveLength(3);
  });

  it('the other training pods if one cannot start', async () => {
    await setQuota(3);
    stage.kubelet.fate = ({ metadata }) =>
      metadata.labels?.[LABELS.trainingFor] === 'flock-1' ? 'cannot-pull' : 'runs';
    await applyOwnCode();
    await expectNoEviction(3 + 2);
  });
});

describe('Kueue still', () => {
  it('evicts a fleet without a majority after the timeout that the status names', async () => {
    await startThree();
    const { metadata } = await untilStanding('flock-0', 'counted');
    for (const name of ['flock-1', 'flock-2']) await setReady(name, 'False');
    await untilMessage('waitForPodsReady.timeout');
    await untilEvicted('flock-0', metadata.uid);
  });

  it.each(['runs', 'is down'])('stops an excused pod with its group while the operator %s', async (operator) => {
    await startThree();
    await setReady('flock-1', 'False');
    const { metadata } = await untilStanding('flock-1', 'excused');
    if (operator === 'runs') await preempt();
    else {
      await stage.operator.stop();
      await api.call('PATCH', await workloadPath(), { spec: { active: false } }, 'application/merge-patch+json');
    }
    await untilEvicted('flock-1', metadata.uid);
  });

  it('admits the whole fleet again after its Workload was deleted', async () => {
    const names = ['flock-0', 'flock-1', 'flock-2'];
    await startThree();
    for (const name of names) await untilStanding(name, 'counted');
    await stage.operator.stop();
    stage.kubelet.lost = true;
    await api.call('DELETE', await workloadPath());
    await untilWorkloads();
    // Kueue makes a Workload from pods that have stopped, but are not gone yet.
    for (const name of names) await stage.client.patchStatus(Pod, stage.key(name), { phase: 'Succeeded' });
    await outlastTimeout();
    await untilWorkloads();
    stage.kubelet.lost = false;
    await stage.restart();
    await untilWorkloads('3 admitted');
    await expect.poll(runningPods).toHaveLength(3);
  });
});
