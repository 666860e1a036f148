import { type Condition, Model, ModelShard, ValidatorFleet, ValidatorNode } from '../../../../src/api/index.ts';

/** The moment at which tests look. */
export const now = Date.parse('2026-11-21T12:00:00Z');
/** So many seconds before {@link now}, RFC 3339. */
export const ago = (seconds: number): string => new Date(now - seconds * 1000).toISOString();

export const condition = (
  type: string,
  status: Condition['status'],
  reason: string,
  since = 300,
  message = `${reason} it is.`,
): Condition => ({ type, status, reason, message, lastTransitionTime: ago(since) });

const metadata = (name: string) => ({ name, namespace: 'default', creationTimestamp: ago(120) });

export const node = (name: string, status: object = {}): ValidatorNode =>
  ValidatorNode.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'ValidatorNode',
    metadata: metadata(name),
    spec: {},
    status,
  });

export const readyNode = (name: string, status: object = {}): ValidatorNode =>
  node(name, {
    conditions: [condition('Ready', 'True', 'Reconciled')],
    podName: name,
    nodeName: 'murmuration-worker',
    peers: 3,
    updates: 1204,
    chunks: { held: 6, assigned: 6, bytes: 12_000, summary: '6/6' },
    models: [{ name: 'digits', age: 1204, loss: '0.141', accuracy: '0.958' }],
    reputation: { score: '0.930' },
    ...status,
  });

export const fleet = (replicas: number, ready: number): ValidatorFleet =>
  ValidatorFleet.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'ValidatorFleet',
    metadata: metadata('flock'),
    spec: { replicas },
    status: {
      conditions: [
        ready >= replicas
          ? condition('Ready', 'True', 'Reconciled')
          : condition('Ready', 'False', 'ValidatorsNotReady'),
      ],
      replicas,
      readyReplicas: ready,
      updatedReplicas: ready,
    },
  });

/** Gives a Model that has been trained the condition Ready, which the operator writes with every status. */
function observed(status: object): object {
  const { updates, conditions = [] }: { updates?: number; conditions?: Condition[] } = status;
  if (updates === undefined || conditions.some(({ type }) => type === 'Ready')) return status;
  return { ...status, conditions: [condition('Ready', 'True', 'Reconciled'), ...conditions] };
}

export const model = (status: object = {}, learning: object = { target: { value: '0.95' } }): Model =>
  Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: metadata('digits'),
    spec: { data: { source: { builtin: 'digits' }, classes: 10 }, learning },
    status: observed(status),
  });

export const convergedModel = (): Model =>
  model({
    conditions: [condition('Ready', 'True', 'Reconciled'), condition('Converged', 'True', 'TargetReached', 62)],
    accuracy: '0.957',
    loss: '0.140',
    divergence: '0.021',
    updates: 1204,
    version: {
      cid: 'bafyreiabcdefghijklmnopq3e',
      short: 'bafy…q3e',
      age: 1000,
      certifiedAt: ago(80),
      certifiedBy: '4 of 4',
      bytes: 11_000,
      chunks: 2,
    },
    shards: { ready: 2, total: 2, summary: '2/2' },
  });

export const shard = (index: number, available: number): ModelShard =>
  ModelShard.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'ModelShard',
    metadata: metadata(`digits-${index}`),
    spec: { modelRef: { name: 'digits' }, index, of: 2, replicas: 3 },
    status: { availableReplicas: available },
  });

/** A regression model whose served version is better than its weights in training. */
export const regressionModel = (status: object = {}, learning: object = {}): Model =>
  Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: metadata('prices'),
    spec: { task: 'regression', data: { source: { configMap: { name: 'prices', key: 'prices.csv' } } }, learning },
    status: observed({
      updates: 3000,
      loss: '0.190',
      metrics: { loss: '0.200', rmse: '52340', mae: '36100', r2: '0.801' },
      servedVersion: {
        cid: 'bafyreibest',
        short: 'bafy…est',
        age: 1000,
        updates: 800,
        metrics: { rmse: '48200', r2: '0.832' },
      },
      serving: { policy: 'best', url: 'http://prices.default.svc/v1/models/prices:predict' },
      ...status,
    }),
  });

/** The name of a file that would run if anything took it for markup. */
export const HOSTILE_FILE = '<img src=x onerror=window.broken=1>.csv';

const good = { cid: 'bafyreigood', short: 'bafy…ood', age: 1000, updates: 800 };
const bad = { cid: 'bafyreibad', short: 'bafy…bad', age: 3000, updates: 2900 };
const [goodMetrics, badMetrics] = [
  { accuracy: '0.860', loss: '0.326' },
  { accuracy: '0.440', loss: '0.701' },
];

/** The status after an export with shuffled labels. Version 1000 from the earlier data answers, and version 3000 does not. */
export function badExportStatus(state: 'heldBack' | 'pinned'): object {
  const isHeldBack = state === 'heldBack';
  const message =
    'Version 3000 has balanced accuracy 0.440, and needs 0.680. To serve it anyway: murmur promote digits';
  const lead = { metric: 'balancedAccuracy', baseline: '0.500' };
  const comparison = { ...lead, value: '0.440', needed: '0.680', served: { ...lead, value: '0.860' } };
  return {
    conditions: [
      condition('Ready', 'True', 'Reconciled'),
      ...(isHeldBack ? [condition('Promoted', 'False', 'HeldBack', 5, message)] : []),
    ],
    updates: 3200,
    accuracy: '0.430',
    loss: '0.713',
    version: { cid: bad.cid, short: bad.short, age: bad.age, certifiedAt: ago(10), bytes: 11_000, chunks: 2 },
    // Its data are gone, so only the list of versions has its metrics.
    servedVersion: good,
    bestVersion: { ...bad, metrics: badMetrics },
    serving: { policy: isHeldBack ? 'best' : 'pinned', validators: { ready: 4, total: 4 } },
    ...(isHeldBack && { heldBack: { cid: bad.cid, short: bad.short, age: bad.age, comparison } }),
    versions: [
      {
        ...bad,
        metrics: badMetrics,
        roles: isHeldBack ? ['heldBack', 'best', 'newest'] : ['best', 'newest', 'earlier'],
        certifiedAt: ago(10),
        voters: 4,
        data: { name: HOSTILE_FILE, digest: '9f2c01ab77e0' },
      },
      { ...good, metrics: goodMetrics, roles: ['served'], voters: 3, data: { digest: '41d8cd98f00b' } },
      { cid: 'bafyreiold', short: 'bafy…old', age: 500, updates: 500, roles: ['earlier'] },
    ],
  };
}

/** The status after all volumes were lost, in which an operator of 0.4.0 has left the served version. */
export const lostStatus = (): object => ({
  conditions: [condition('Replicated', 'False', 'VersionLost')],
  servedVersion: { ...good, metrics: goodMetrics },
  lostVersion: { cid: good.cid, short: good.short, age: good.age, certifiedAt: ago(90), lostAt: ago(5) },
  serving: { policy: 'best' },
  updates: 40,
  accuracy: '0.610',
});
