import { describe, expect, it } from 'vitest';
import { ageText } from '../../../../src/embedded/kinds/age.ts';
import { jsonPath } from '../../../../src/embedded/kinds/custom/json-path.ts';
import { kubernetesResources } from '../../../../src/embedded/kinds/index.ts';

const NOW = Date.parse('2026-01-02T00:00:00Z');
const CREATED = '2026-01-01T23:58:50Z';

/** All columns that `kubectl get -o wide` shows for an object. */
function row(apiVersion: string, kind: string, fields: object, metadata: object = {}): string {
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  const resource = kubernetesResources().find(
    (one) => one.kind === kind && one.group === group && one.version === version,
  );
  const object = { apiVersion, kind, metadata: { name: 'x', creationTimestamp: CREATED, ...metadata }, ...fields };
  return resource?.columns.map(({ cell }) => cell(object, NOW)).join(' | ') ?? '';
}

describe('an age is formatted as in kubectl', () => {
  const [minute, hour, day] = [60, 3600, 86_400];
  it.each([
    [0, '0s'],
    [119, '119s'],
    [120, '2m'],
    [5 * minute + 3, '5m3s'],
    [10 * minute + 3, '10m'],
    [179 * minute, '179m'],
    [3 * hour, '3h'],
    [7 * hour + 5 * minute, '7h5m'],
    [47 * hour, '47h'],
    [2 * day + hour, '2d1h'],
    [9 * day + hour, '9d'],
    [800 * day, '2y70d'],
    [3000 * day, '8y'],
    [-1, '0s'],
    [-5, '<invalid>'],
  ])('%s s: %s', (seconds, text) => expect(ageText(new Date(NOW - seconds * 1000).toISOString(), NOW)).toBe(text));
});

describe('a pod', () => {
  const containers = [{ name: 'a' }, { name: 'b' }];
  const running = { running: {} };
  const done = { terminated: { exitCode: 0, reason: 'Completed' } };
  const failed = { terminated: { exitCode: 3, reason: 'Error' } };
  const container = (name: string, state: object, more: object = {}): object => ({
    name,
    ready: state === running,
    restartCount: 0,
    state,
    ...more,
  });
  const ready = [{ type: 'Ready', status: 'True' }];
  const sidecar = [{ name: 's', restartPolicy: 'Always' }];

  it.each([
    ['that waits', { phase: 'Pending' }, {}, '0/2 | Pending | 0'],
    [
      'that runs',
      { phase: 'Running', conditions: ready, containerStatuses: [container('a', running), container('b', running)] },
      {},
      '2/2 | Running | 0',
    ],
    [
      'that crashed',
      {
        phase: 'Running',
        containerStatuses: [
          container(
            'a',
            { waiting: { reason: 'CrashLoopBackOff' } },
            { restartCount: 2, lastState: { terminated: { exitCode: 1, finishedAt: CREATED } } },
          ),
          container('b', running),
        ],
      },
      {},
      '1/2 | CrashLoopBackOff | 2 (70s ago)',
    ],
    [
      'that is done',
      { phase: 'Succeeded', containerStatuses: [container('a', done), container('b', done)] },
      {},
      '0/2 | Completed | 0',
    ],
    [
      'that failed in part',
      { phase: 'Failed', containerStatuses: [container('a', done), container('b', failed)] },
      {},
      '0/2 | Error | 0',
    ],
    [
      'that is done in part',
      { phase: 'Running', containerStatuses: [container('a', done), container('b', running)] },
      {},
      '1/2 | NotReady | 0',
    ],
    [
      'that starts',
      { phase: 'Pending', initContainerStatuses: [container('s', { waiting: { reason: 'PodInitializing' } })] },
      { initContainers: sidecar },
      '0/3 | Init:0/1 | 0',
    ],
    [
      'that cannot start',
      { phase: 'Pending', initContainerStatuses: [container('s', failed)] },
      { initContainers: [{ name: 's' }] },
      '0/2 | Init:Error | 0',
    ],
    [
      'with a sidecar',
      {
        phase: 'Running',
        initContainerStatuses: [container('s', running, { started: true, restartCount: 1 })],
        containerStatuses: [container('a', running), container('b', running)],
      },
      { initContainers: sidecar },
      '3/3 | Running | 1',
    ],
  ])('%s', (_, status, spec, expected) => {
    expect(row('v1', 'Pod', { spec: { containers, ...spec }, status })).toBe(
      `x | ${expected} | 70s | <none> | <none> | <none> | <none>`,
    );
  });

  it('that is terminating', () => {
    const pod = { spec: { containers, nodeName: 'n' }, status: { phase: 'Running', podIP: '127.0.0.2' } };
    expect(row('v1', 'Pod', pod, { deletionTimestamp: CREATED })).toBe(
      'x | 0/2 | Terminating | 0 | 70s | 127.0.0.2 | n | <none> | <none>',
    );
  });
});

describe('other kinds', () => {
  const event = { reason: 'Made', type: 'Normal', eventTime: CREATED };
  it.each([
    [
      'v1',
      'Service',
      {
        spec: {
          type: 'ClusterIP',
          clusterIPs: ['None'],
          ports: [{ port: 80, protocol: 'TCP' }],
          selector: { b: '1', a: '2' },
        },
      },
      'x | ClusterIP | None | <none> | 80/TCP | 70s | a=2,b=1',
    ],
    [
      'v1',
      'PersistentVolumeClaim',
      {
        spec: { volumeName: 'v', storageClassName: 's', volumeMode: 'Filesystem' },
        status: { phase: 'Bound', accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } },
      },
      'x | Bound | v | 1Gi | RWO | s | <unset> | 70s | Filesystem',
    ],
    [
      'v1',
      'Node',
      {
        spec: {},
        status: {
          conditions: [{ type: 'Ready', status: 'True' }],
          nodeInfo: { kubeletVersion: 'v1' },
          addresses: [{ type: 'InternalIP', address: '127.0.0.1' }],
        },
      },
      'x | Ready | <none> | 70s | v1 | 127.0.0.1 | <none> | <unknown> | <unknown> | <unknown>',
    ],
    ['v1', 'Secret', { type: 'Opaque', data: { a: '', b: '' } }, 'x | Opaque | 2 | 70s'],
    [
      'v1',
      'Event',
      { ...event, message: 'made it', involvedObject: { kind: 'Pod', name: 'p' } },
      '70s | Normal | Made | pod/p |  |  | made it | 70s | 1 | x',
    ],
    [
      'events.k8s.io/v1',
      'Event',
      { ...event, note: 'made it', regarding: { kind: 'Pod', name: 'p' } },
      '70s | Normal | Made | pod/p |  |  | made it | 70s | 1 | x',
    ],
    [
      'policy/v1',
      'PodDisruptionBudget',
      { spec: { maxUnavailable: 1 }, status: { disruptionsAllowed: 2 } },
      'x | N/A | 1 | 2 | 70s',
    ],
  ])('a %s %s', (apiVersion, kind, fields, expected) => expect(row(apiVersion, kind, fields)).toBe(expected));
});

describe('the JSONPath of a column', () => {
  const object = {
    status: { models: [{ accuracy: '0.9' }], conditions: [{ type: 'Ready', status: 'True' }], 'a.b': 1 },
  };
  it.each([
    ['.status.models[0].accuracy', ['0.9']],
    ['.status.models[*].accuracy', ['0.9']],
    ['.status.conditions[?(@.type=="Ready")].status', ['True']],
    [".status.conditions[?(@.type=='Other')].status", []],
    ['.status.a\\.b', [1]],
    [".status['a.b']", [1]],
    ['.status.models[3].accuracy', []],
  ])('%s', (path, found) => expect(jsonPath(path)?.(object)).toEqual(found));
  it('that is invalid', () => expect(jsonPath('.a[')).toBeUndefined());
});
