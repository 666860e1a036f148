import type { Case } from './verdict.table.ts';

const code = { runtime: 'torch' };
const agreed = { rounds: 5, tensors: { shapes: { 'layer.weight': [2, 3] } } };
const data = { partition: 'own' };
const runtime = { name: 'torch', image: 'acme/torch:2' };

const withCode = (title: string, spec: object, says?: string): Case => ({
  title: `with code ${title}`,
  kind: 'Model',
  spec: { code, ...spec },
  ...(says && { says }),
});

const withRuntimes = (title: string, runtimes: readonly object[], says?: string): readonly Case[] => [
  { title: `with ${title}`, kind: 'ValidatorNode', spec: { runtimes }, ...(says && { says }) },
  { title: `with ${title}`, kind: 'ValidatorFleet', spec: { template: { spec: { runtimes } } }, ...(says && { says }) },
];

export const CODE_CASES: readonly Case[] = [
  withCode('and nothing else', {}),
  withCode('and all its fields', {
    code: {
      ...code,
      upload: { cid: `bafyrei${'a'.repeat(52)}`, file: 'app' },
      image: 'acme/torch:3',
      command: ['python', 'train.py'],
      config: { 'step-size': '0.1' },
      rounds: 20,
      timeoutSeconds: 60,
      loss: 'val_loss',
      ignoreStrategy: true,
    },
  }),
  withCode('and agreed tensors instead of a runtime', { code: agreed }),
  withCode('and tensors without rounds', { code: { tensors: agreed.tensors } }, 'code.rounds is required'),
  { ...withCode('and the same tensors', { code: { ...agreed, ...code } }), before: { code: agreed } },
  {
    ...withCode('and other tensors', { code: { ...agreed, tensors: { shapes: { w: [1] } } } }, 'cannot be changed'),
    before: { code: agreed },
  },
  withCode('and a target of any task', { learning: { target: { metric: 'rmse', value: '2' } } }),
  withCode('and choices that equal defaults', { learning: { fanout: 1, earlyStopping: { patience: 3000 } } }),
  withCode('and clip: curvature', { learning: { clip: 'curvature' } }, 'whose rounds have their own checks'),
  withCode('and a gate', { serving: { gate: {} } }),
  withCode('and selected trainers', { learning: { validatorSelector: { pool: 'gpu' } } }),
  withCode('and weights by rows', { learning: { weighByRows: true } }),
  withCode('and the partition that it implies', { data }),
  withCode('and another partition', { data: { partition: 'byLabel' } }, 'any data.partition but own'),
  withCode('and shared data', { data: { ...data, source: { builtin: 'digits' } } }, 'data.source and any'),
  withCode('and a preset', { architecture: { preset: 'mlp' } }, 'architecture.preset cannot be used with code'),
  withCode('and a label', { data: { ...data, label: 'y' } }, 'data.label cannot be used with code'),
  withCode('and epochs', { learning: { epochs: 3 } }, 'set code.rounds'),
  withCode('and an aggregator', { learning: { strategy: 'federated' } }, 'must be gossip with code'),
  withCode('and a Service', { serving: { service: { type: 'NodePort' } } }),
  { ...withCode('that gets more rounds', { code: { ...code, rounds: 9 } }), before: { code } },
  { ...withCode('that drops its data', {}), before: { code, data } },
  {
    ...withCode('that is added later', {}, 'code cannot be added or removed'),
    before: { data: { source: { builtin: 'digits' } } },
  },
  ...withRuntimes('a runtime', [
    {
      ...runtime,
      allowCode: true,
      resources: { requests: { cpu: 1, memory: '1.5Gi' }, limits: { cpu: '1500m' }, gpu: { count: 2 } },
      podTemplate: { metadata: { labels: { queue: 'a' } }, spec: { nodeSelector: { pool: 'gpu' } } },
    },
  ]),
  ...['much', '-1', -1].flatMap((cpu) =>
    withRuntimes(
      `a runtime that requests ${JSON.stringify(cpu)} CPUs`,
      [{ ...runtime, resources: { requests: { cpu } } }],
      'resources.requests.cpu',
    ),
  ),
];
