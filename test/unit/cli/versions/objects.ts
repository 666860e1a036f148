/** The Model `rows` at the stages of a bad export, and a cluster that has it. */
import { onTestFinished } from 'vitest';
import { Model, shortCid, type VersionRole } from '../../../../src/api/index.ts';
import { run } from '../../../../src/cli/run.ts';
import { FakeApi, type Replies } from '../fake-api.ts';
import { fakeIo } from '../fake-io.ts';
import { ago, condition } from '../fleet/objects.ts';
import { homeWith } from '../train/files.ts';

export const PATH = '/apis/murmuration.dev/v1alpha1/namespaces/default';
export const ROLLED_BACK_TO = 'murmuration.dev/rolled-back-to';
export const ROLLED_BACK_FROM = 'murmuration.dev/rolled-back-from';

function version(age: number, letter: string, accuracy: string, name: string) {
  const cid = `bafy${letter.repeat(55)}`;
  return {
    ...{ cid, short: shortCid(cid), age, updates: age, metrics: { accuracy, loss: '0.5' } },
    ...{ certifiedAt: ago(6000 - age), voters: 2, data: { name, digest: letter.repeat(12) } },
  };
}
type Version = ReturnType<typeof version>;

export const OLD = version(200, 'a', '0.800', 'january.csv');
export const GOOD = version(700, 'b', '0.860', 'february.csv');
export const BAD = version(2400, 'c', '0.440', 'march.csv');
export const FIXED = version(4000, 'd', '0.870', 'april.csv');

export interface Stage {
  readonly served?: Version;
  readonly best?: Version;
  /** The one that answered last comes first. */
  readonly earlier?: readonly Version[];
  readonly serving?: object;
  readonly spec?: object;
  readonly status?: object;
  readonly annotations?: Record<string, string>;
  readonly ready?: number;
  readonly generation?: number;
}

/** A Model that has stopped training. Its best version is held back if another one is served without a pin. */
export function modelAt({ served = BAD, best = BAD, earlier = [], ready = 2, generation = 2, ...stage }: Stage): Model {
  const serving: { version?: string; gate?: object } = stage.serving ?? { gate: {} };
  const policy = ['best', 'latest'].find((one) => one === (serving.version ?? 'best')) ?? 'pinned';
  const isHeld = policy === 'best' && served !== best;
  const rolesOf = (one: Version): VersionRole[] =>
    Object.entries({
      served: one === served,
      heldBack: isHeld && one === best,
      best: one === best,
      earlier: earlier.includes(one),
    })
      .filter(([, has]) => has)
      .map(([role]) => role as VersionRole);
  const lead = { metric: 'balancedAccuracy', baseline: '0.5' };
  const comparison = { ...lead, value: '0.44', needed: '0.68', served: { ...lead, value: '0.86' } };
  return Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: {
      name: 'rows',
      namespace: 'default',
      uid: 'u',
      resourceVersion: '7',
      generation,
      annotations: stage.annotations,
    },
    spec: {
      data: { source: { upload: { cid: `bafyrei${'a'.repeat(52)}`, file: 'march.csv' } } },
      serving,
      ...stage.spec,
    },
    status: {
      observedGeneration: generation,
      conditions: [
        condition('Improving', 'False', 'Plateau'),
        ...(isHeld ? [condition('Promoted', 'False', 'HeldBack')] : []),
      ],
      updates: best.age + 1500,
      version: { ...best, bytes: 1, chunks: 1 },
      servedVersion: policy === 'latest' ? undefined : served,
      bestVersion: best,
      heldBack: isHeld ? { ...best, comparison } : undefined,
      serving: { policy, validators: { ready, total: 2 } },
      versions: [...new Set([best, served, ...earlier])]
        .sort((a, b) => b.age - a.age)
        .map((one) => ({
          ...one,
          roles: rolesOf(one),
          servedUntil: earlier.includes(one) ? ago(1 + earlier.indexOf(one)) : undefined,
        })),
      ...stage.status,
    },
  });
}

export const ROLLED_BACK: Stage = {
  served: GOOD,
  earlier: [BAD, OLD],
  serving: { version: GOOD.cid, gate: {} },
  annotations: { [ROLLED_BACK_TO]: GOOD.cid },
};

export const list = (items: readonly object[]) => ({ metadata: { resourceVersion: '1' }, items });

/** @param after the states that follow the first patch, one for each look. The last one stays */
export async function clusterWith(before: Model, after: Model[] = [], replies: Replies = {}) {
  const { folder, env } = await homeWith({});
  let isPatched = false;
  const look = (): Model => (isPatched ? ((after.length > 1 ? after.shift() : after[0]) ?? before) : before);
  const api = await FakeApi.start({
    'GET /apis/murmuration.dev/v1alpha1/namespaces/default/validatornodes': {
      metadata: { resourceVersion: '1' },
      items: [],
    },
    [`GET ${PATH}/models`]: () => list([look()]),
    [`GET ${PATH}/models/rows`]: look,
    [`PATCH ${PATH}/models/rows`]: () => {
      isPatched = true;
      return after[0] ?? before;
    },
    ...replies,
  });
  onTestFinished(() => api[Symbol.asyncDispose]());
  const kubeconfig = await api.kubeconfig(folder);
  return {
    kubeconfig,
    patches: () => api.asked.filter(({ method }) => method === 'PATCH').map(({ body }) => JSON.parse(body)),
    async murmur(line: string) {
      const io = fakeIo({ folder, env: { ...env, KUBECONFIG: kubeconfig } });
      const code = await run(line.split(' '), io);
      return { code, out: io.written.out(), err: io.written.err() };
    },
  };
}
