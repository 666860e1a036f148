import { API_VERSION, KINDS } from '../../../src/api/index.ts';
import { CASES } from '../api/verdict.table.ts';

type Json = Readonly<Record<string, unknown>>;

/** One write. The test adds name and namespace to the object. */
export interface Step {
  readonly by?: string;
  readonly how: 'create' | 'replace' | 'json' | 'merge' | 'strategic' | 'apply';
  readonly body: unknown;
  readonly force?: boolean;
  readonly strict?: boolean;
  readonly subresource?: 'status';
}

/** A sequence of writes to one object. */
export interface Scenario {
  readonly title: string;
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly steps: readonly Step[];
}

const create = (body: Json, by = 'maker'): Step => ({ how: 'create', body, by });
const replace = (body: Json, by = 'replacer'): Step => ({ how: 'replace', body, by });
const apply = (body: Json, by = 'one', more: Partial<Step> = {}): Step => ({ how: 'apply', body, by, ...more });
const merge = (body: Json, by = 'patcher', more: Partial<Step> = {}): Step => ({ how: 'merge', body, by, ...more });
const strategic = (body: Json, by = 'kubectl-patch'): Step => ({ how: 'strategic', body, by });
const json = (...body: readonly Json[]): Step => ({ how: 'json', body, by: 'patcher' });
const status = (step: Step): Step => ({ ...step, subresource: 'status' });
const strict = (step: Step): Step => ({ ...step, strict: true });

const of =
  (apiVersion: string, kind: string, plural = `${kind.toLowerCase()}s`) =>
  (title: string, ...steps: readonly Step[]): Scenario => ({ title, apiVersion, kind, plural, steps });

const map = of('v1', 'ConfigMap');
const secret = of('v1', 'Secret');
const pod = of('v1', 'Pod');
const service = of('v1', 'Service');
const claim = of('v1', 'PersistentVolumeClaim');
const sample = of('embedded.test/v1', 'Sample');

const data = (values: Json, metadata: Json = {}): Json => ({ metadata, data: values });
const spec = (fields: Json): Json => ({ spec: fields });

const MAPS: readonly Scenario[] = [
  map(
    'that one applies',
    apply(data({ a: '1' })),
    apply(data({ a: '1' })),
    apply(data({ a: '2', b: '1' })),
    apply(data({ b: '1' })),
  ),
  map(
    'that two apply with equal values',
    apply(data({ a: '1' })),
    apply(data({ a: '1' }), 'two'),
    apply(data({}), 'one'),
    apply(data({}), 'two'),
  ),
  map(
    'that two apply with other values',
    apply(data({ a: '1', b: '1' })),
    apply(data({ a: '2', b: '2' }), 'two'),
    apply(data({ a: '2' }), 'two', { force: true }),
  ),
  map(
    'that was made before it is applied',
    create(data({ a: '1', b: '2' })),
    apply(data({ a: '2' })),
    apply(data({ a: '1' })),
    apply(data({ a: '3' }), 'one', { force: true }),
  ),
  map(
    'that is patched after it was applied',
    apply(data({ a: '1', b: '1' })),
    merge(data({ a: '2' })),
    apply(data({ a: '1', b: '1' })),
    merge(data({ a: null, c: '3' })),
    apply(data({ b: '1' })),
  ),
  map(
    'with labels and annotations of several',
    apply(data({}, { labels: { a: '1' } })),
    apply(data({}, { labels: { b: '1' }, annotations: { c: '1' } }), 'two'),
    merge({ metadata: { labels: { a: null } } }),
  ),
  map(
    'with finalizers, which are a set',
    apply({ metadata: { finalizers: ['a.test/x'] } }),
    apply({ metadata: { finalizers: ['b.test/x'] } }, 'two'),
    apply({ metadata: {} }),
  ),
  map(
    'whose managed fields are cleared',
    create(data({ a: '1' })),
    merge({ metadata: { managedFields: [{}] } }),
    merge(data({ b: '1' })),
    apply(data({ a: '1' })),
  ),
  map(
    'with null and empty values',
    create(data({ a: '' })),
    merge({ data: {} }),
    merge({ data: null }),
    apply({ data: null }),
    apply({ data: {} }),
  ),
  map(
    'by JSON patch',
    create(data({ a: '1' })),
    json(
      { op: 'test', path: '/data/a', value: '1' },
      { op: 'add', path: '/data/b', value: '2' },
      { op: 'remove', path: '/data/a' },
    ),
    json({ op: 'remove', path: '/data/x' }),
    json({ op: 'replace', path: '/data/b', value: '3' }),
    json({ op: 'test', path: '/data/b', value: '9' }),
  ),
  map(
    'that is immutable',
    create({ ...data({ a: '1' }), immutable: true }),
    merge(data({ a: '2' })),
    merge({ immutable: null }),
    merge({ metadata: { labels: { a: 'b' } } }),
  ),
  map('with a bad key', create(data({ 'a b': '1' }))),
  map('with a bad label', create(data({}, { labels: { a: 'b c' } }))),
  map(
    'with a field that does not exist',
    create({ dada: { a: '1' } }),
    merge({ dada: { a: '1' } }),
    apply({ dada: { a: '1' } }),
  ),
  map('with a field that does not exist, strictly', strict(create({ dada: { a: '1' } }))),
  map(
    'that kubectl applied on the client side',
    create(
      data(
        { a: '1', b: '1' },
        {
          annotations: {
            'kubectl.kubernetes.io/last-applied-configuration':
              '{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"x"},"data":{"a":"1","b":"1"}}\n',
          },
        },
      ),
      'kubectl-client-side-apply',
    ),
    apply(data({ a: '2', b: '1' }), 'kubectl'),
    apply(data({ a: '3' }), 'kubectl'),
  ),
  secret(
    'with text',
    create({ stringData: { a: 'x' } }),
    merge({ stringData: { b: 'y' } }),
    merge({ data: { a: null } }),
    merge({ type: 'other' }),
  ),
  secret(
    'that is applied with text',
    apply({ stringData: { a: 'x' } }),
    apply({ stringData: { a: 'x' } }),
    apply({ stringData: { b: 'x' } }),
  ),
  secret('for TLS without a key', create({ type: 'kubernetes.io/tls', data: { 'tls.crt': 'eA==' } })),
];

const container = (more: Json = {}): Json => ({ name: 'c', image: 'i:1', ...more });
const containers = (...all: readonly Json[]): Json => spec({ containers: all });

const condition = (type: string, status: string): Json => ({
  type,
  status,
  lastProbeTime: '2026-01-01T00:00:00Z',
  lastTransitionTime: '2026-01-01T00:00:00Z',
});

const PODS: readonly Scenario[] = [
  pod('with few fields', create(containers(container()))),
  pod('of the latest image', create(containers(container({ image: 'host:5000/i' })))),
  pod(
    'with many fields',
    create(
      spec({
        automountServiceAccountToken: false,
        hostNetwork: false,
        nodeSelector: {},
        securityContext: { runAsNonRoot: true, fsGroup: 1, seccompProfile: { type: 'RuntimeDefault' } },
        tolerations: [{ key: 'mine', operator: 'Exists' }],
        initContainers: [{ ...container({ name: 'side' }), restartPolicy: 'Always' }],
        containers: [
          container({
            args: ['a'],
            env: [
              { name: 'ONE', value: '1' },
              { name: 'TWO', value: '' },
              { name: 'IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
              { name: 'CPU', valueFrom: { resourceFieldRef: { resource: 'limits.cpu', divisor: '1' } } },
            ],
            ports: [{ containerPort: 80, name: 'http' }],
            resources: { requests: { cpu: '1000m', memory: '1024Mi' }, limits: { cpu: 2, memory: '2.5Gi' } },
            livenessProbe: { exec: { command: ['x'] }, initialDelaySeconds: 0 },
            readinessProbe: { httpGet: { port: 'http' }, periodSeconds: 5 },
            startupProbe: { tcpSocket: { port: 80 } },
            lifecycle: { preStop: { httpGet: { port: 80 } } },
            volumeMounts: [{ name: 'tmp', mountPath: '/tmp', readOnly: false }],
          }),
        ],
        volumes: [
          { name: 'tmp' },
          { name: 'sized', emptyDir: { sizeLimit: '1024Mi' } },
          { name: 'secret', secret: { secretName: 's', defaultMode: 256 } },
          { name: 'config', configMap: { name: 'm', items: [{ key: 'a', path: 'a' }] } },
          {
            name: 'all',
            projected: {
              sources: [
                { secret: { name: 's' } },
                { downwardAPI: { items: [{ path: 'l', fieldRef: { fieldPath: 'metadata.labels' } }] } },
              ],
            },
          },
          { name: 'host', hostPath: { path: '/x' } },
          { name: 'claim', persistentVolumeClaim: { claimName: 'c' } },
        ],
      }),
    ),
  ),
  pod(
    'with limits and no requests',
    create(containers(container({ resources: { limits: { cpu: '0.5', memory: '1e9' } } }))),
  ),
  pod(
    'with unusual quantities',
    create(
      containers(
        container({
          resources: {
            requests: { cpu: '0.1234', memory: '1500000' },
            limits: { 'example.com/gpu': '1', memory: '0.5Gi' },
          },
        }),
      ),
    ),
  ),
  pod(
    'that is applied',
    apply(
      containers(
        container({
          env: [
            { name: 'A', value: '1' },
            { name: 'B', value: '2' },
          ],
          ports: [{ containerPort: 80 }],
        }),
      ),
    ),
    apply(
      containers(
        container({
          env: [
            { name: 'A', value: '1' },
            { name: 'B', value: '2' },
          ],
          ports: [{ containerPort: 80 }],
        }),
      ),
    ),
    apply(
      containers(
        container({
          image: 'i:2',
          env: [
            { name: 'A', value: '1' },
            { name: 'B', value: '2' },
          ],
          ports: [{ containerPort: 80 }],
        }),
      ),
    ),
  ),
  pod(
    'whose image changes by strategic merge',
    create(containers(container(), container({ name: 'd' }))),
    strategic(containers({ name: 'd', image: 'i:2' })),
    strategic({
      spec: {
        '$setElementOrder/containers': [{ name: 'c' }, { name: 'd' }],
        containers: [{ name: 'c', image: 'i:3' }],
      },
    }),
  ),
  pod(
    'whose environment may not change',
    create(containers(container())),
    strategic(containers({ name: 'c', env: [{ name: 'A', value: '1' }] })),
  ),
  pod(
    'with labels by strategic merge',
    create({ metadata: { labels: { a: '1', b: '2' } }, ...containers(container()) }),
    strategic({ metadata: { labels: { a: null, c: '3' } } }),
  ),
  pod('without containers', create({ spec: {} })),
  pod('with a container without a name or image', create(containers({}))),
  pod('with a container of a bad name', create(containers(container({ name: 'A_b' })))),
  pod('with two containers of a name', create(containers(container(), container()))),
  pod(
    'with a mount of a missing volume',
    create(containers(container({ volumeMounts: [{ name: 'x', mountPath: '/x' }] }))),
  ),
  pod(
    'with requests above its limits',
    create(containers(container({ resources: { requests: { cpu: 2 }, limits: { cpu: 1 } } }))),
  ),
  pod('with an unknown restart policy', create(spec({ restartPolicy: 'Sometimes', containers: [container()] }))),
  pod('with a port out of range', create(containers(container({ ports: [{ containerPort: 70000 }] })))),
  pod(
    'with a variable of two sources',
    create(
      containers(
        container({ env: [{ name: 'A', value: 'x', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } }] }),
      ),
    ),
  ),
  pod(
    'with a status',
    create(containers(container())),
    status(merge({ status: { phase: 'Running', conditions: [condition('Ready', 'True')] } }, 'kubelet')),
    status(strategic({ status: { conditions: [condition('Ready', 'False'), condition('Initialized', 'True')] } })),
  ),
];

const port = (number: number, name: string, more: Json = {}): Json => ({ port: number, name, ...more });
const headless = (...ports: readonly Json[]): Json => spec({ clusterIP: 'None', selector: { app: 'x' }, ports });

const SERVICES: readonly Scenario[] = [
  service('without an address', create(headless(port(80, 'web'))), replace(headless(port(81, 'web')))),
  service(
    'with ports of several',
    apply(headless(port(53, 'dns', { protocol: 'UDP' }), port(53, 'dns-tcp'))),
    apply(spec({ ports: [port(53, 'dns-tcp', { protocol: 'TCP' }), port(80, 'web')] }), 'two'),
    apply(headless(port(53, 'dns-tcp'))),
  ),
  service('with two ports and one name', create(headless({ port: 80 }, port(81, 'b')))),
  service('of type ExternalName', create(spec({ type: 'ExternalName', externalName: 'example.org' }))),
  service(
    'whose ports change by strategic merge',
    create(headless(port(80, 'web'), port(81, 'b'))),
    strategic(spec({ ports: [{ port: 81, targetPort: 8081 }] })),
    strategic(spec({ ports: [{ port: 80, $patch: 'delete' }] })),
  ),
];

const storage = (size: string, more: Json = {}): Json =>
  spec({ accessModes: ['ReadWriteOnce'], resources: { requests: { storage: size } }, ...more });

const OTHERS: readonly Scenario[] = [
  claim('of 1024Mi', create(storage('1024Mi')), merge(storage('2Gi')), merge({ metadata: { labels: { a: 'b' } } })),
  claim('that is applied', apply(storage('1024Mi')), apply(storage('1024Mi')), apply(storage('1Gi'), 'two')),
  claim('without a size or mode', create({ spec: {} })),
  of('policy/v1', 'PodDisruptionBudget')(
    'of one',
    apply(spec({ maxUnavailable: 1, selector: { matchLabels: { a: 'b' } } })),
    apply(spec({ maxUnavailable: '25%', selector: { matchLabels: { a: 'b' } } })),
    apply(spec({ minAvailable: 1, maxUnavailable: 1 }), 'two'),
  ),
  of('coordination.k8s.io/v1', 'Lease')(
    'that is held',
    create(spec({ holderIdentity: 'a', leaseDurationSeconds: 15, renewTime: '2026-01-01T00:00:00.123000Z' })),
  ),
  of('events.k8s.io/v1', 'Event')(
    'as controllers write it',
    create({
      eventTime: '2026-01-01T00:00:00.123456Z',
      type: 'Normal',
      reason: 'Made',
      action: 'Make',
      note: 'made it',
      reportingController: 'x.test/y',
      reportingInstance: 'y-0',
      regarding: { kind: 'Pod', namespace: 'NAMESPACE', name: 'p' },
    }),
  ),
  of('v1', 'Event')(
    'as kubelets write it',
    create({
      type: 'Warning',
      reason: 'Failed',
      message: 'no',
      count: 2,
      firstTimestamp: '2026-01-01T00:00:00Z',
      lastTimestamp: '2026-01-01T00:01:00Z',
      source: { component: 'kubelet' },
      involvedObject: { kind: 'Pod', namespace: 'NAMESPACE', name: 'p' },
    }),
  ),
  of('v1', 'ServiceAccount')(
    'with a secret to pull images',
    create({ imagePullSecrets: [{ name: 's' }] }),
    strategic({ imagePullSecrets: [{ name: 't' }] }),
  ),
];

const sized = (fields: Json = {}): Json => spec({ size: 1, ...fields });

const SAMPLES: readonly Scenario[] = [
  sample('with defaults', create(sized())),
  sample('with defaults in a given object', create(sized({ deep: { more: {} }, parts: [{ name: 'a' }] }))),
  sample('with nulls', create(sized({ mode: null, note: null, name: null, deep: null, words: null }))),
  sample(
    'with unknown fields',
    create(sized({ sice: 1, deep: { x: 1 }, open: { x: 1 }, parts: [{ name: 'a', x: 1 }] })),
    strict(create(sized({ sice: 1, deep: { x: 1 } }))),
  ),
  sample(
    'with an object within',
    create(sized({ template: { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'x', odd: 1 }, spec: { a: 1 } } })),
  ),
  sample('with an object within that has no kind', create(sized({ template: { spec: {} } }))),
  ...(
    [
      ['a missing size', { size: undefined }],
      ['a size too large', { size: 5000 }],
      ['a size too small', { size: 0 }],
      ['a size of text', { size: 'x' }],
      ['half a size', { size: 1.5 }],
      ['a size that is a list', { size: [1] }],
      ['a name too long', { name: 'abcdefghi' }],
      ['a name too short', { name: 'a' }],
      ['a name of digits', { name: '12' }],
      ['a name that is a number', { name: 7 }],
      ['an unknown mode', { mode: 'Odd' }],
      ['a mode that is a number', { mode: 5 }],
      ['a ratio that is a boolean', { ratio: true }],
      ['a bad time', { when: 'yesterday' }],
      ['a port that is a string', { port: 'http' }],
      ['too many words', { words: ['a', 'b', 'c', 'd', 'e'] }],
      ['a word that is a number', { words: ['a', 2] }],
      ['words that are an object', { words: {} }],
      ['a tag twice', { tags: ['a', 'b', 'a'] }],
      ['a part twice', { parts: [{ name: 'a' }, { name: 'a', side: 'left' }] }],
      ['a part without a name', { parts: [{ weight: 1 }] }],
      ['too many labels', { labels: { a: '', b: '', c: '', d: '' } }],
      ['a label that is a number', { labels: { a: 1 } }],
    ] as const
  ).map(([what, fields]) => sample(`with ${what}`, create(sized(fields)))),
  sample(
    'whose parts several apply',
    apply(
      sized({
        parts: [
          { name: 'a', weight: 1 },
          { name: 'a', side: 'right' },
        ],
      }),
    ),
    apply(
      spec({
        parts: [
          { name: 'b', weight: 1 },
          { name: 'a', side: 'left', inner: { a: 1 } },
        ],
      }),
      'two',
    ),
    apply(sized({ parts: [{ name: 'a', side: 'right' }] })),
    apply(spec({ parts: [] }), 'two'),
  ),
  sample(
    'whose tags several apply',
    apply(sized({ tags: ['a', 'b'] })),
    apply(spec({ tags: ['c', 'a'] }), 'two'),
    apply(sized({ tags: ['b'] })),
    apply(sized({})),
  ),
  sample(
    'whose words several apply',
    apply(sized({ words: ['a'] })),
    apply(spec({ words: ['a'] }), 'two'),
    apply(spec({ words: ['a', 'b'] }), 'two'),
  ),
  sample(
    'whose maps several apply',
    apply(sized({ labels: { a: '1' }, unit: { a: '1' }, open: { a: { b: 1 } } })),
    apply(spec({ labels: { b: '1' }, open: { a: { c: 1 } } }), 'two'),
    apply(spec({ unit: { b: '1' } }), 'two'),
    apply(sized({})),
  ),
  sample('whose default is applied', apply(sized({})), apply(sized({ mode: 'Slow' })), apply(sized({}))),
  sample(
    'that drops a part with fields of another',
    apply(sized({ parts: [{ name: 'a', weight: 1 }] })),
    merge(spec({ parts: [{ name: 'a', side: 'left', weight: 1, inner: { a: 1 } }] })),
    apply(sized({})),
  ),
  sample(
    'with a status',
    create({ ...sized(), status: { seen: 1 } }),
    status(merge({ spec: { size: 2 }, status: { seen: 2 } })),
    merge({ spec: { size: 3 }, status: { seen: 3 } }),
    status(apply({ status: { conditions: [{ type: 'Ready', status: 'True' }] } }, 'one')),
    status(apply({ status: { conditions: [{ type: 'Other', status: 'True' }] } }, 'two')),
    status(apply({ status: {} }, 'one')),
  ),
  sample('with a bad status', create(sized()), status(merge({ status: { seen: 'x' } }))),
  sample('that is patched strategically, which it cannot be', create(sized()), strategic(sized({ size: 2 }))),
  sample('that is replaced', create(sized({ words: ['a'] })), replace(sized({ words: ['b'] })), replace(sized())),
  sample('that is applied with a field that does not exist', apply(sized({ sice: 1 }))),
  sample('that is applied with a part twice', apply(sized({ parts: [{ name: 'a' }, { name: 'a' }] }))),
  sample('that is applied with a wrong type', apply(sized({ words: 'a' }))),
  sample('that is applied with a key missing', apply(sized({ parts: [{ weight: 1 }] }))),
];

/** Values of the wrong type, for which built-in kinds return 400 instead of 422. */
const MALFORMED: readonly Scenario[] = [
  map(
    'with a number for a string',
    create(data({ a: 1 })),
    create(data({ a: '1' })),
    replace(data({ a: 1 })),
    merge(data({ a: 1 })),
    strategic(data({ a: 1 })),
    json({ op: 'add', path: '/data/a', value: 1 }),
  ),
  map('with a string for data', create({ data: 'a' })),
  map('with a label that is a number', create(data({}, { labels: { a: 1 } }))),
  map('with a string for immutable', create({ immutable: 'yes' })),
  secret('that is not in base64', create({ data: { a: '!' } })),
  pod('whose containers are an object', create(spec({ containers: {} }))),
  pod('with an image that is a number', create(containers(container({ image: 5 })))),
  pod(
    'with a fractional grace period',
    create(spec({ terminationGracePeriodSeconds: 1.5, containers: [container()] })),
  ),
  pod(
    'with an invalid memory quantity',
    create(containers(container({ resources: { requests: { memory: 'much' } } }))),
  ),
  service('with a port that is a string', create(headless({ port: 'http' }))),
  service('with a target port that is a boolean', create(headless({ port: 80, targetPort: true }))),
  of('coordination.k8s.io/v1', 'Lease')('with an invalid time', create(spec({ renewTime: 'yesterday' }))),
];

/** For these the API server reports additional errors, which the embedded cluster does not have. */
const WITH_EXTRA_ERRORS = ['with an invalid memory quantity', 'with "four" replicas'];

/** Valid and invalid objects of our kinds, and updates. */
const OWN: readonly Scenario[] = CASES.filter(
  (one) => KINDS[one.kind].namespaced && !WITH_EXTRA_ERRORS.includes(one.title),
).map(({ title, kind, spec: wanted, name, before }) => {
  const body = { ...(name === undefined ? {} : { metadata: { name } }), spec: wanted };
  const steps = before === undefined ? [create(body)] : [create({ spec: before }), replace(body)];
  return of(API_VERSION, kind)(title, ...steps);
});

export const SCENARIOS: readonly Scenario[] = [
  ...MAPS,
  ...PODS,
  ...SERVICES,
  ...OTHERS,
  ...MALFORMED,
  ...SAMPLES,
  ...OWN,
];
