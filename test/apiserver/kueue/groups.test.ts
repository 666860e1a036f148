/** The operator with the real Kueue, and a simulated kubelet. See docs/operations/queues.md. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { findCondition, LABELS } from '../../../src/api/index.ts';
import { keyOf, Pod } from '../../../src/lib/kube/index.ts';
import { Model, ValidatorFleet } from '../../../src/operator/kinds.ts';
import { type ControlPlane, startControlPlane } from '../control-plane.ts';
import { connect, type TestApi } from '../harness.ts';
import { fleet, has, model, type Stage, setStage, untilSettled } from '../operator/stage.ts';
import { applyToKueue, KUEUE_API, startKueue } from './kueue.ts';

const GPU = 'nvidia.com/gpu';
const queued = (count = 1): object => ({ queue: 'gpus', resources: { gpu: { count } } });

let plane: ControlPlane;
let api: TestApi;
let stopKueue: (() => Promise<void>) | undefined;
let stage: Stage;

beforeAll(async () => {
  plane = await startControlPlane();
  api = connect(plane);
  await api.install();
  stopKueue = await startKueue(api);
});
afterAll(async () => {
  await stopKueue?.();
  await api.close();
  await plane.stop();
});
beforeEach(async () => {
  stage = await setStage({}, connect(plane));
  stage.kubelet.fate = ({ status }) => (status?.phase === 'Failed' ? 'waits' : 'runs');
  expect(await applyToKueue(api, 'LocalQueue', stage.key('gpus'), { clusterQueue: stage.namespace })).toBeUndefined();
});
afterEach(() => stage.end());

async function setQuota(gpus: number): Promise<void> {
  const quotas = { cpu: 100, memory: '1Ti', [GPU]: gpus };
  const resources = Object.entries(quotas).map(([name, nominalQuota]) => ({ name, nominalQuota }));
  const spec = {
    namespaceSelector: {},
    preemption: { withinClusterQueue: 'LowerPriority' },
    resourceGroups: [{ coveredResources: Object.keys(quotas), flavors: [{ name: 'any', resources }] }],
  };
  expect(await applyToKueue(api, 'ClusterQueue', { name: stage.namespace }, spec)).toBeUndefined();
}

interface Workload {
  readonly metadata: { readonly name: string; readonly uid: string };
  readonly spec: { readonly podSets: readonly { readonly count: number }[] };
  readonly status?: { readonly admission?: object; readonly conditions?: readonly { readonly message: string }[] };
}

const workloads = async (): Promise<readonly Workload[]> =>
  (await api.call('GET', `${KUEUE_API}/namespaces/${stage.namespace}/workloads`)).body.items;

/** Such as `3 admitted`, or `3 waiting` once Kueue has found that the quota is too small. */
function describeWorkload({ spec, status }: Workload): string {
  const size = spec.podSets.map(({ count }) => count).join('+');
  if (status?.admission !== undefined) return `${size} admitted`;
  return `${size} ${status?.conditions?.some(({ message }) => message.includes('insufficient')) ? 'waiting' : 'new'}`;
}

const untilWorkloads = (...expected: string[]): Promise<void> =>
  expect.poll(async () => (await workloads()).map(describeWorkload).sort(), { interval: 200 }).toEqual(expected);

const patchFleet = (name: string, spec: object): Promise<unknown> =>
  stage.client.patch(ValidatorFleet, stage.key(name), { spec });

const untilMessage = (words: string): Promise<string> =>
  stage.until(`the fleet says "${words}"`, async () => {
    const message = findCondition((await stage.get(ValidatorFleet, 'flock'))!, 'Ready')?.message;
    return message?.includes(words) && message;
  });

async function startThree(quota = 3): Promise<void> {
  await setQuota(quota);
  await stage.apply(fleet('flock', 3, queued()));
  await untilSettled(stage, 'flock', 3);
}

async function suspendAndResume(replicas: number): Promise<void> {
  await patchFleet('flock', { suspend: true });
  await untilSettled(stage, 'flock', 0);
  await untilWorkloads();
  await patchFleet('flock', { suspend: false });
  await untilSettled(stage, 'flock', replicas);
}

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
    const urgent = {
      apiVersion: 'kueue.x-k8s.io/v1beta2',
      kind: 'WorkloadPriorityClass',
      metadata: { name: 'urgent' },
    };
    await api.call('POST', `${KUEUE_API}/workloadpriorityclasses`, { ...urgent, value: 100 });
    const podTemplate = { metadata: { labels: { 'kueue.x-k8s.io/priority-class': 'urgent' } } };
    await stage.apply(fleet('rival', 1, { ...queued(), network: 'other', podTemplate }));
    await untilSettled(stage, 'rival', 1);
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
    stage.kubelet.onRunning = ({ metadata }) => {
      for (const overlay of stage.overlays.all()) {
        const untrained = { generation: 1, age: 0, loss: null, accuracy: null, divergence: 0 };
        const models = overlay.charter?.models.map(({ uid }) => ({ uid, ...untrained })) ?? [];
        overlay.report(metadata.name, { manifests: 2, splits: 2, models });
      }
    };
    await stage.apply(model('own', { data: undefined, code: { runtime: 'torch' } }));
    await stage.apply(fleet('flock', 3, { runtimes: [{ name: 'torch', image: 'trainer:1', ...queued() }] }));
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
