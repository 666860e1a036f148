/** The operator with the real Kueue, and a simulated kubelet. See docs/operations/queues.md. */
import { describe, expect, it } from 'vitest';
import { LABELS } from '../../../src/api/index.ts';
import { keyOf, Pod } from '../../../src/lib/kube/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { fleet, has, untilSettled } from '../operator/stage.ts';
import {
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

useKueue();

describe('a fleet with a queue', () => {
  it('starts no validator before there is quota for all, and names its Workload meanwhile', async () => {
    await setQuota(2);
    await stage.apply(fleet('flock', 3, queued()));
    await untilWorkloads('3 waiting');
    expect(await untilMessage('all 3 pods')).toContain(
      `workloads.kueue.x-k8s.io ${(await workloads())[0]?.metadata.name} `,
    );
    expect(stage.kubelet.started).toEqual([]);
    await setQuota(3);
    await untilSettled(stage, 'flock', 3);
  });

  it('starts when it is scaled down to what the quota allows', async () => {
    await setQuota(2);
    await stage.apply(fleet('flock', 3, queued()));
    await untilWorkloads('3 waiting');
    await patchFleet('flock', { replicas: 2 });
    await untilSettled(stage, 'flock', 2);
    await untilWorkloads('2 admitted');
  });

  it('keeps its quota through a rolling update, although another fleet waits for it', async () => {
    await startThree();
    await stage.apply(fleet('rival', 1, { ...queued(), network: 'other' }));
    await untilWorkloads('1 waiting', '3 admitted');
    await stage.apply(fleet('flock', 3, { ...queued(), image: 'murmuration:next' }));
    await untilSettled(stage, 'flock', 3);
    expect(stage.kubelet.started.slice(3)).toEqual(['flock-2', 'flock-1', 'flock-0']);
  });

  it('grows by a second group, without a restart of the first', async () => {
    await startThree(4);
    await patchFleet('flock', { replicas: 5 });
    await untilWorkloads('2 waiting', '3 admitted');
    await setQuota(5);
    await untilSettled(stage, 'flock', 5);
    expect(stage.kubelet.started).toHaveLength(5);
  });

  it('names the quota that it keeps after shrinking, and frees it as advised', async () => {
    await startThree();
    await patchFleet('flock', { replicas: 2 });
    await untilMessage('reserves quota for 1 more');
    await suspendAndResume(2);
    await untilWorkloads('2 admitted');
  });

  it('asks for new quota when its pods need other resources', async () => {
    await startThree(6);
    await stage.apply(fleet('flock', 3, queued(2)));
    await untilWorkloads('1 admitted', '1 waiting', '3 admitted');
    await suspendAndResume(3);
    await untilWorkloads('3 admitted');
  });

  it('is preempted as a whole, and comes back as a whole', async () => {
    await startThree();
    await preempt();
    await untilWorkloads('1 admitted', '3 waiting');
    await untilMessage('all 3 pods');
    expect(stage.kubelet.started.slice(3)).toEqual(['rival-0']);
    await patchFleet('rival', { suspend: true });
    await untilSettled(stage, 'flock', 3);
  });

  it('has its servers admitted one by one', async () => {
    await setQuota(1);
    await stage.apply(fleet('flock', 1));
    await stage.apply(fleet('web', 2, { ...queued(), role: 'server' }));
    await untilWorkloads('1 admitted', '1 waiting');
  });
});

describe('the training pods of a runtime with a queue', () => {
  const untilRunning = (without?: Pod): Promise<readonly Pod[]> =>
    stage.until('three training pods run', async () => {
      const selector = { labels: { [LABELS.trainingModel]: 'own' } };
      const { items } = await stage.client.list(Pod, { namespace: stage.namespace, selector });
      const running = items.filter(
        ({ metadata, status }) => status?.phase === 'Running' && metadata.uid !== without?.metadata.uid,
      );
      return items.length === 3 && running.length === 3 && running;
    });

  it('start together, are replaced within their quota, and give it back', async () => {
    await setQuota(2);
    await applyOwnCode();
    await untilWorkloads('3 waiting');
    await stage.until('the Model says that it waits', async () =>
      has((await stage.get(Model, 'own'))!, 'Learning', 'False', 'WaitingForCode'),
    );
    await setQuota(3);
    const [deleted, failed] = await untilRunning();
    const [workload] = await workloads();

    await stage.client.delete(Pod, keyOf(deleted!));
    await untilRunning(deleted);
    await stage.client.patchStatus(Pod, keyOf(failed!), { phase: 'Failed' });
    await untilRunning(failed);
    expect((await workloads()).map(({ metadata }) => metadata.uid)).toEqual([workload?.metadata.uid]);

    await stage.client.patch(Model, stage.key('own'), { spec: { suspend: true } });
    await untilWorkloads();
  });
});
