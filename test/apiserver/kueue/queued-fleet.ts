/** What the tests with the real Kueue share: the cluster, a quota, and the fleet `flock`. */
import { afterAll, afterEach, beforeAll, beforeEach, expect } from 'vitest';
import { findCondition } from '../../../src/api/index.ts';
import { ValidatorFleet } from '../../../src/operator/kinds.ts';
import { type ControlPlane, startControlPlane } from '../control-plane.ts';
import { connect, type TestApi } from '../harness.ts';
import { fleet, model, type Stage, setStage, untilSettled } from '../operator/stage.ts';
import { applyToKueue, KUEUE_API, startKueue } from './kueue.ts';

const GPU = 'nvidia.com/gpu';
export const queued = (count = 1): object => ({ queue: 'gpus', resources: { gpu: { count } } });

let plane: ControlPlane;
export let api: TestApi;
let stopKueue: (() => Promise<void>) | undefined;
export let stage: Stage;

/** Starts Kueue for this file, and an operator with the LocalQueue `gpus` for each test. */
export function useKueue(settings: object = {}): void {
  beforeAll(async () => {
    plane = await startControlPlane();
    api = connect(plane);
    await api.install();
    stopKueue = await startKueue(api, settings);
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
}

export async function setQuota(gpus: number): Promise<void> {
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

export const workloads = async (): Promise<readonly Workload[]> =>
  (await api.call('GET', `${KUEUE_API}/namespaces/${stage.namespace}/workloads`)).body.items;

/** Such as `3 admitted`, or `3 waiting` once Kueue has found that the quota is too small. */
function describeWorkload({ spec, status }: Workload): string {
  const size = spec.podSets.map(({ count }) => count).join('+');
  if (status?.admission !== undefined) return `${size} admitted`;
  return `${size} ${status?.conditions?.some(({ message }) => message.includes('insufficient')) ? 'waiting' : 'new'}`;
}

export const untilWorkloads = (...expected: string[]): Promise<void> =>
  expect.poll(async () => (await workloads()).map(describeWorkload).sort(), { interval: 200 }).toEqual(expected);

export const patchFleet = (name: string, spec: object): Promise<unknown> =>
  stage.client.patch(ValidatorFleet, stage.key(name), { spec });

export const untilMessage = (words: string): Promise<string> =>
  stage.until(`the fleet says "${words}"`, async () => {
    const message = findCondition((await stage.get(ValidatorFleet, 'flock'))!, 'Ready')?.message;
    return message?.includes(words) && message;
  });

export async function startThree(quota = 3): Promise<void> {
  await setQuota(quota);
  await stage.apply(fleet('flock', 3, queued()));
  await untilSettled(stage, 'flock', 3);
}

export async function suspendAndResume(replicas: number): Promise<void> {
  await patchFleet('flock', { suspend: true });
  await untilSettled(stage, 'flock', 0);
  await untilWorkloads();
  await patchFleet('flock', { suspend: false });
  await untilSettled(stage, 'flock', replicas);
}

/** Runs the fleet `rival`, which takes one GPU from others. */
export async function preempt(): Promise<void> {
  const urgent = {
    apiVersion: 'kueue.x-k8s.io/v1beta2',
    kind: 'WorkloadPriorityClass',
    metadata: { name: 'urgent' },
  };
  await api.call('POST', `${KUEUE_API}/workloadpriorityclasses`, { ...urgent, value: 100 });
  const podTemplate = { metadata: { labels: { 'kueue.x-k8s.io/priority-class': 'urgent' } } };
  await stage.apply(fleet('rival', 1, { ...queued(), network: 'other', podTemplate }));
  await untilSettled(stage, 'rival', 1);
}

/** Applies the Model `own`, and three validators whose runtime has the queue. */
export async function applyOwnCode(): Promise<void> {
  stage.kubelet.onRunning = ({ metadata }) => {
    for (const overlay of stage.overlays.all()) {
      const untrained = { generation: 1, age: 0, loss: null, accuracy: null, divergence: 0 };
      const models = overlay.charter?.models.map(({ uid }) => ({ uid, ...untrained })) ?? [];
      overlay.report(metadata.name, { manifests: 2, splits: 2, models });
    }
  };
  await stage.apply(model('own', { data: undefined, code: { runtime: 'torch' } }));
  await stage.apply(fleet('flock', 3, { runtimes: [{ name: 'torch', image: 'trainer:1', ...queued() }] }));
}
