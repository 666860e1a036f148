/** What commands say about a fleet that rests, wakes or replaces a pod. The API server is made up, and the clock is simulated. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Condition, LABELS } from '../../../src/api/index.ts';
import { run } from '../../../src/cli/run.ts';
import { FakeApi, type Reply } from './fake-api.ts';
import { fakeIo } from './fake-io.ts';
import { ago, condition, convergedModel, fleet, model, node, now } from './fleet/objects.ts';

interface Moment {
  readonly model: readonly Condition[];
  readonly node: readonly Condition[];
  readonly podUid?: string;
  readonly fleet?: object;
  /** What the pod proxy answers to a GET and to a POST, in place of the validator. */
  readonly proxy?: { readonly get?: number; readonly post?: number };
}

const all = (types: string, status: Condition['status'], reason: string, message?: string): Condition[] =>
  types.split(' ').map((type) => condition(type, status, reason, 0, message));
const running: Moment = {
  model: all('Ready Serving', 'True', 'Reconciled'),
  node: all('Ready', 'True', 'Reconciled'),
  podUid: 'new',
};
const resting = (reason: string, spec: object = {}): Moment => ({
  model: all('Ready Serving Learning', 'False', reason),
  node: all('Ready PodReady', 'False', 'ScaledToZero'),
  fleet: spec,
  proxy: { get: 404, post: 404 },
});
const asleep = resting('Asleep');
const starting = (reason: string, message?: string): Moment => ({
  model: all('Ready Serving', 'False', 'NoReports'),
  node: all('Ready PodReady', 'False', reason, message),
  podUid: 'new',
  proxy: { get: 400, post: 400 },
});

async function murmur(command: string, momentAt: (seconds: number) => Moment) {
  const folder = await mkdtemp(join(tmpdir(), 'murmur-waiting-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const io = fakeIo({ folder, readInput: async () => '[[1]]' });
  const seconds = () => (io.now() - now) / 1000;
  const moment = () => momentAt(seconds());
  const version = { cid: 'bafyreigood', short: 'bafy…ood', age: 1000, updates: 800 };
  const digits = () => model({ ...convergedModel().status, servedVersion: version, conditions: moment().model });
  const validator = () => {
    const { node: conditions, podUid } = moment();
    const made = node('flock-0', { conditions, podUid, podName: podUid && 'flock-0' });
    return { ...made, metadata: { ...made.metadata, labels: { [LABELS.fleet]: 'flock' } } };
  };
  const flock = fleet(1, 0);
  const sleep = { phase: 'Asleep', since: ago(0) };
  const list = (...items: object[]): Reply => ({ metadata: { resourceVersion: '1' }, items });
  const kinds = '/apis/murmuration.dev/v1alpha1/namespaces/default';
  const served = '/api/v1/namespaces/default/pods/flock-0:8080/proxy/v1/models';
  await using api = await FakeApi.start({
    [`GET ${kinds}/models`]: () => list(digits()),
    [`GET ${kinds}/models/digits`]: digits,
    [`PATCH ${kinds}/models/digits`]: digits,
    [`GET ${kinds}/validatornodes`]: () => list(validator()),
    [`GET ${kinds}/validatorfleets`]: () =>
      list({ ...flock, spec: { ...flock.spec, ...moment().fleet }, status: { sleep } }),
    [`GET ${kinds}/modelshards`]: list(),
    [`GET ${served}`]: () => moment().proxy?.get ?? 404,
    [`GET ${served}/digits/metadata`]: () => moment().proxy?.get ?? { version, columns: 1 },
    [`POST ${served}/digits/versions/1000:predict`]: () => moment().proxy?.post ?? { version, predictions: [[0.25]] },
  });
  const code = await run(command.split(' '), {
    ...io,
    env: { KUBECONFIG: await api.kubeconfig(folder), HOME: folder },
  });
  return { code, said: io.written.out() + io.written.err(), seconds: seconds() };
}

const PREDICT = 'predict digits --file -';

describe('a fleet at rest', () => {
  it.each(['logs flock', 'peers flock-0', 'search', 'plot digits', 'evidence list'])(
    'is called asleep by %s',
    async (command) => {
      const { code, said } = await murmur(command, () => asleep);
      expect(said).toContain('The fleet flock is asleep');
      expect(said).toContain('Fix: Wake it: kubectl annotate mdl digits -n default');
      expect(code).toBe(1);
    },
  );

  it.each([
    [{ suspend: true }, 'Resume it: kubectl patch vf flock'],
    [{ replicas: 0 }, 'Start it: kubectl scale vf flock --replicas 1'],
  ])('with %j is named with the command that starts it', async (spec, fix) => {
    for (const command of [
      PREDICT,
      'pull digits',
      'logs',
      'worker invite digits --enable --out w.json --address 127.0.0.1:4002',
    ])
      expect((await murmur(command, () => resting('ScaledToZero', spec))).said).toContain(fix);
  });

  it('is not said to answer by versions', async () => {
    expect((await murmur('versions digits', () => asleep)).said).toContain(
      'Version 1000 answers once the pods are awake.\nAsleep it is.',
    );
  });
});

describe('a command that wakes a fleet', () => {
  const waking = (meanwhile: Moment, until: number) => (at: number) =>
    at === 0 ? asleep : at < until ? meanwhile : running;

  it.each([
    [
      starting('SchedulingGated', 'example.org/capacity holds it.'),
      'SchedulingGated: flock-0: example.org/capacity holds it.',
    ],
    [starting('Unschedulable', 'Uncordon its node.'), 'Unschedulable: flock-0: Uncordon its node.'],
    [asleep, 'Asleep: The operator has not woken them yet. Check that it runs: murmur doctor -n default'],
  ])('says once what it waits for, and goes on when that is over (%#)', async (meanwhile, cause) => {
    const { code, said } = await murmur(PREDICT, waking(meanwhile, 20));
    expect(said.match(/Still waiting.*/g)).toEqual([`Still waiting. ${cause}`]);
    expect(code).toBe(0);
  });

  it('explains nothing about a usual start', async () => {
    expect(await murmur(PREDICT, waking(starting('PodNotReady'), 10))).toMatchObject({
      code: 0,
      said: expect.not.stringContaining('Still'),
    });
  });

  it('ends when the fleet is suspended meanwhile', async () => {
    expect((await murmur(PREDICT, waking(resting('ScaledToZero', { suspend: true }), 20))).said).toContain('Resume it');
  });
});

describe('predict', () => {
  const { podUid: _, ...gone } = starting('Pending');

  it.each([
    ['the status still has the old pod', { ...running, podUid: 'old', proxy: { post: 400 } }],
    ['there is no pod', gone],
    ['the new pod has no address', starting('Pending')],
  ])('waits for the only pod if %s', async (_when, first) => {
    const { code, said } = await murmur(PREDICT, (at) =>
      at === 0 ? first : at < 5 ? starting('PodNotReady') : running,
    );
    expect(said).toContain('0.250');
    expect(code).toBe(0);
  });

  it('does not wait for a pod that needs attention', async () => {
    expect(await murmur(PREDICT, () => starting('ImagePullFailed'))).toEqual({
      code: 1,
      seconds: 1,
      said: expect.stringContaining('ImagePullFailed: flock-0:'),
    });
  });

  it('does not wait for a ready pod that fails', async () => {
    expect(await murmur(PREDICT, () => ({ ...running, proxy: { post: 404 } }))).toMatchObject({ code: 1, seconds: 1 });
  });
});

it.each([
  [PREDICT, { get: 403 }, 'get'],
  [PREDICT, { post: 403 }, 'create'],
  ['search', { get: 403 }, 'get'],
])('%s with %j asks for the permission to %s pods/proxy', async (command, proxy, verb) => {
  const { code, said } = await murmur(command, () => ({ ...running, proxy }));
  expect(said).toContain(`permission to ${verb} pods/proxy in namespace default.\nFix: Ask an administrator`);
  expect(code).toBe(1);
});
