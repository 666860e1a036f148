import { afterEach, describe, expect, it } from 'vitest';
import { findCondition, MODEL_CONDITIONS } from '../../../src/api/index.ts';
import { type Clock, systemClock } from '../../../src/lib/base/index.ts';
import { Event, Node, Pod, PodDisruptionBudget } from '../../../src/lib/kube/index.ts';
import { Model, ModelShard, ValidatorNode } from '../../../src/operator/kinds.ts';
import { isPodReady } from '../../../src/operator/objects/pod.ts';
import { STALE_MS } from '../../../src/operator/reports/received-report.ts';
import { LISTEN_MS } from '../../../src/operator/reports/validator-reports.ts';
import { LOST_MS } from '../../../src/operator/shard/candidates.ts';
import { fleet, has, model, type Stage, setStage, untilSettled } from './stage.ts';

let stage: Stage;
afterEach(() => stage.end());

const CID = 'bafyreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy';
const CHUNKS = 6;
/** Time between two reports of a validator while time is skipped. */
const REPORT_MS = 5_000;

/** The system's clock, plus the time that a test has skipped. */
class SkippingClock implements Clock {
  #skippedMs = 0;
  readonly #timers = new Set<{ readonly at: number; readonly rearm: () => void }>();

  now = (): number => systemClock.now() + this.#skippedMs;
  monotonic = (): number => systemClock.monotonic() + this.#skippedMs;
  after = (ms: number, run: () => void): (() => void) => {
    let clear = (): void => undefined;
    const cancel = (): void => {
      clear();
      this.#timers.delete(timer);
    };
    const fire = (): void => {
      cancel();
      run();
    };
    const rearm = (): void => {
      clear();
      clear = systemClock.after(timer.at - this.monotonic(), fire);
    };
    const timer = { at: this.monotonic() + ms, rearm };
    this.#timers.add(timer);
    rearm();
    return cancel;
  };

  skip(ms: number): void {
    this.#skippedMs += ms;
    for (const { rearm } of this.#timers) rearm();
  }
}

const overlay = () => stage.overlays.of(`${stage.namespace}/default`);
const shard = async () => stage.get(ModelShard, 'digits-0');
const holders = async () => (await shard())?.status?.holders ?? [];
const reasonOf = async (type: string): Promise<string | undefined> => {
  const found = await shard();
  return found === undefined ? undefined : findCondition(found, type)?.reason;
};

/** Simulated validators that report which chunks of a version they store. */
class Flock {
  readonly held = new Map<string, number>();
  readonly silent = new Set<string>();
  bytes = 9640;
  readonly #uid: string;
  readonly #spoken = new Set<string>();

  constructor(uid: string) {
    this.#uid = uid;
    stage.kubelet.onRunning = ({ metadata: { name } }) => this.#report(name);
  }

  #report(name: string): void {
    if (this.silent.has(name)) return;
    this.#spoken.add(name);
    const certified = { cid: CID, age: 500, bytes: this.bytes, chunks: CHUNKS, voters: 4, at: Date.now() };
    const report = { uid: this.#uid, age: 510, loss: 0.1, accuracy: 0.96, divergence: 0.01, certified };
    const bitmap = Uint8Array.of((1 << (this.held.get(name) ?? 0)) - 1);
    overlay()?.report(name, {
      models: [report],
      held: [{ model: this.#uid, cid: CID, chunks: CHUNKS, bitmap }],
      disk: { usedBytes: 1_000_000, freeBytes: 10_000_000_000 },
    });
  }

  /** Sets the number of chunks that validators report, and waits for the reports. */
  async hold(chunks: number, ...names: readonly string[]): Promise<void> {
    for (const name of names) this.held.set(name, chunks);
    this.#spoken.clear();
    await stage.until('they have reported', async () => names.every((name) => this.#spoken.has(name)));
  }

  /** Stops the reports of a validator. */
  hush(name: string): void {
    this.silent.add(name);
  }

  /** Skips time in steps, each with a report of all validators that have not stopped. So a slow machine makes none of them stale. */
  async skip(clock: SkippingClock, ms: number): Promise<void> {
    for (let skipped = 0; skipped < ms; skipped += REPORT_MS) {
      clock.skip(REPORT_MS);
      for (const name of this.held.keys()) this.#report(name);
      await shard(); // the operator runs in this process, and works during the request
    }
  }
}

/**
 * Creates a fleet with one fully replicated shard, on its own nodes.
 * @param clock if given, skips the time in which the operator replaces early holders by better placed ones
 */
async function replicated(size: number, replicas: number, clock?: SkippingClock): Promise<Flock> {
  stage.kubelet.machine = (index) => `${stage.namespace}-${index}`;
  await stage.apply(fleet('flock', size));
  await stage.apply(model('digits', { shards: { count: 1, replicas } }));
  await untilSettled(stage, 'flock', size);
  const flock = new Flock((await stage.get(Model, 'digits'))!.metadata.uid);
  await flock.hold(CHUNKS, ...Array.from({ length: size }, (_, at) => `flock-${at}`));
  await stage.until('the model is Replicated', async () => {
    const found = await stage.get(Model, 'digits');
    return found !== undefined && has(found, MODEL_CONDITIONS.Replicated, 'True');
  });
  if (clock !== undefined) await flock.skip(clock, 2 * LISTEN_MS);
  const named = new Set(
    await stage.until('no holder is about to leave', async () => {
      const found = await holders();
      return found.every(({ state }) => state === 'Verified') && found.map(({ node }) => node);
    }),
  );
  await flock.hold(0, ...[...flock.held.keys()].filter((name) => !named.has(name)));
  return flock;
}

/** The row of the shard in `kubectl get ms`, by column. */
async function row(): Promise<Readonly<Record<string, unknown>>> {
  const path = `/apis/murmuration.dev/v1alpha1/namespaces/${stage.namespace}/modelshards/digits-0`;
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io';
  const table: {
    readonly columnDefinitions: readonly { readonly name: string }[];
    readonly rows: readonly { readonly cells: readonly unknown[] }[];
  } = (await stage.api.call('GET', path, undefined, undefined, accept)).body;
  return Object.fromEntries(table.columnDefinitions.map(({ name }, at) => [name, table.rows[0]?.cells[at]]));
}

describe('a holder that stops reporting', () => {
  it('is replaced once it counts as lost, and the repair is reported and counted', async () => {
    const clock = new SkippingClock();
    stage = await setStage({ clock });
    const flock = await replicated(4, 3, clock);
    const before = (await holders()).map(({ node }) => node);
    const [lost = ''] = before;
    const next = [...flock.held.keys()].find((name) => !before.includes(name)) ?? '';
    const peer = (await stage.get(ValidatorNode, next))?.status?.peerId ?? '';
    flock.hush(lost);
    await flock.skip(clock, STALE_MS);
    await stage.until('it is Stale', async () => (await holders()).some(({ state }) => state === 'Stale'));
    expect(overlay()?.charter?.placements[0]?.holders).not.toContain(peer);
    await flock.skip(clock, LOST_MS - STALE_MS);
    await stage.until('the charter names another one', async () =>
      overlay()?.charter?.placements[0]?.holders.includes(peer),
    );
    await stage.until('the shard says Repairing', async () => (await reasonOf('FullyReplicated')) === 'Repairing');
    expect((await shard())?.status?.repair?.lost).toEqual([lost]);
    expect(Object.fromEntries((await holders()).map(({ node, state }) => [node, state]))).toMatchObject({
      [lost]: 'Lost',
      [next]: 'Assigned',
    });
    await flock.hold(2, next);
    await stage.until('kubectl get shows how far it has come', async () => (await row()).Copied === '14/18');
    await flock.hold(CHUNKS, next);
    await stage.until('it is whole again', async () => {
      const found = await shard();
      return found?.status?.availableReplicas === 3 && found.status.repair === undefined;
    });
    expect((await holders()).map(({ node }) => node)).not.toContain(lost);
    expect(await row()).toMatchObject({ Ready: 'yes', Available: 3, Copied: '18/18' });
    const text = await (await fetch(`http://${stage.operator.metricsAddress}/metrics`)).text();
    for (const phase of ['begun', 'done']) {
      expect(text).toContain(`murmuration_shard_repairs_total{namespace="${stage.namespace}",phase="${phase}"} 1`);
    }
    const { items } = await stage.client.list(Event, { namespace: stage.namespace });
    expect(items.map(({ reason }) => reason)).toEqual(expect.arrayContaining(['Repairing', 'Repaired']));
  });
});

/**
 * The response of the eviction API for a validator's pod, after updating the budget's status as the disruption
 * controller does.
 */
async function eviction(pod: string): Promise<number> {
  const { metadata, spec } = (await stage.get(PodDisruptionBudget, 'flock'))!;
  const pods = await stage.client.list(Pod, {
    namespace: stage.namespace,
    selector: { labels: spec?.selector?.matchLabels ?? {} },
  });
  const currentHealthy = pods.items.filter(isPodReady).length;
  const desiredHealthy = Number(spec?.minAvailable);
  const counted = {
    observedGeneration: metadata.generation,
    ...{ currentHealthy, desiredHealthy, expectedPods: pods.items.length },
    disruptionsAllowed: Math.max(0, currentHealthy - desiredHealthy),
  };
  await stage.client.patchStatus(PodDisruptionBudget, stage.key('flock'), counted);
  const path = `/api/v1/namespaces/${stage.namespace}/pods/${pod}/eviction?dryRun=All`;
  const asked = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: pod } };
  return (await stage.api.call('POST', path, asked)).code;
}

describe('cordoning a node', () => {
  it('copies its shards to other nodes, while the budget prevents evictions', async () => {
    stage = await setStage();
    const flock = await replicated(3, 1);
    const budget = async () => (await stage.get(PodDisruptionBudget, 'flock'))?.spec;
    expect(await budget()).toMatchObject({ minAvailable: 3, unhealthyPodEvictionPolicy: 'AlwaysAllow' });
    const [{ node: first = '' } = {}] = await holders();
    const machine = (await stage.get(Pod, first))?.spec?.nodeName ?? '';
    await stage.client.patch(Node, { namespace: '', name: machine }, { spec: { unschedulable: true } });
    const next = await stage.until('another one is assigned', async () => {
      const now = await holders();
      return now.find(({ node }) => node === first)?.state === 'Draining' && now.find(({ node }) => node !== first);
    });
    expect((await holders()).find(({ node }) => node === first)).toMatchObject({ machine, chunks: CHUNKS });
    expect(await eviction(first)).toBe(429);
    await flock.hold(CHUNKS, next.node);
    await stage.until('the other one holds it alone', async () => {
      const now = await holders();
      return now.length === 1 && now[0]?.node === next.node && now[0].state === 'Verified';
    });
    await stage.until('an eviction is allowed', async () => (await budget())?.minAvailable === 2);
    expect(await eviction(first)).toBe(201);
    await stage.client.patch(Node, { namespace: '', name: machine }, { spec: { unschedulable: null } });
    await stage.until('none is allowed again', async () => (await budget())?.minAvailable === 3);
    expect(await eviction(first)).toBe(429);
  });
});

describe('a version that is too large for the volumes', () => {
  it('is not placed, says what to do, and is placed when there is enough space', async () => {
    stage = await setStage();
    await stage.apply(fleet('flock', 2, { storage: { size: '128Mi' } }));
    await stage.apply(model('digits', { shards: { count: 1, replicas: 2 } }));
    await untilSettled(stage, 'flock', 2);
    const flock = new Flock((await stage.get(Model, 'digits'))!.metadata.uid);
    flock.bytes = 100 * 2 ** 20;
    await stage.until('the shard says CapacityExceeded', async () => (await reasonOf('Ready')) === 'CapacityExceeded');
    const full = await shard();
    expect(full?.status?.holders).toEqual([]);
    expect(findCondition(full!, 'Stalled')).toMatchObject({
      status: 'True',
      message: expect.stringMatching(/^Each replica takes 300 MiB.* Enlarge storage\.size, add validators/),
    });
    await stage.until(
      'the charter places it on nobody',
      async () => overlay()?.charter?.placements[0]?.holders.length === 0,
    );
    await stage.apply(fleet('flock', 2, { storage: { size: '1Gi' } }));
    await stage.until('it is placed', async () => (await holders()).length === 2);
  });
});
