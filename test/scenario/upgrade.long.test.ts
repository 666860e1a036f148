/** A cluster that the last release has created, with an upload, an adapter, a server and an invited worker. */
import { glob, readFile, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { releaseVersion } from '../../src/client/folders.ts';
import { seeded } from '../../src/lib/base/index.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { patient } from '../time-limits.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { hasHistory, PREVIOUS, unpack } from '../unit/releases/sources.ts';
import { type Lender, startLender } from '../unit/worker/lender.ts';
import { condition, eventually, Home } from './cluster.ts';

const VALIDATORS = ['flock-0', 'flock-1'];
const SERVER = 'web-0';
const PODS = [...VALIDATORS, SERVER];
/** The Model that is trained on the upload, with the help of the worker. */
const ORDERS = { namespace: 'default', name: 'orders' };
const TINY_MODELS = join(import.meta.dirname, '../unit/ml/pretrained');

/** The `murmur` of a release. */
interface Program {
  readonly release: string;
  readonly main: string;
}

/** The fleets, and the Model `tuned`, which serves an existing adapter. */
function manifestOf(hub: MockHub): string {
  const pretrained = { hub: 'test/llama', endpoint: hub.url, adapter: { hub: 'test/adapter' } };
  const objects = [
    ['ValidatorFleet', 'flock', { replicas: VALIDATORS.length, template: { spec: {} } }],
    ['ValidatorFleet', 'web', { replicas: 1, template: { spec: { role: 'server' } } }],
    ['Model', 'tuned', { task: 'generation', architecture: { pretrained }, shards: { replicas: 2 } }],
  ] as const;
  return objects
    .map(([kind, name, spec]) =>
      JSON.stringify({ apiVersion: 'murmuration.dev/v1alpha1', kind, metadata: { name }, spec }),
    )
    .join('\n---\n');
}

/** An order is late if it is heavy. */
function ordersCsv(): string {
  const random = seeded(1);
  const rows = Array.from({ length: 1500 }, () => {
    const [price, weight] = [Math.round(1000 * random()), Math.round(1000 * random())];
    return `${price},${weight},${weight + 200 * random() > 600 ? 'late' : 'punctual'}`;
  });
  return ['price,weight,outcome', ...rows].join('\n');
}

/** Runs `murmur train`, and then lets its Model train without an end. Only the server computes its answers. */
async function trainOnUpload(home: Home): Promise<void> {
  const file = join(home.folder, 'orders.csv');
  await writeFile(file, ordersCsv());
  await home.done('train', file, '--label', 'outcome', '--network', 'default', '--workers');
  await home.client.patch(Model, ORDERS, {
    spec: {
      learning: { earlyStopping: null, pace: 'fixed' },
      versions: { everyAge: 200 },
      serving: { validatorSelector: { 'murmuration.dev/fleet': 'web' } },
    },
  });
}

/** Waits until all pods run the release, and the validators have started to train. */
function rolledOut(home: Home, release: string): Promise<unknown> {
  return eventually(`all pods to run ${release}`, 180, async () => {
    const pods = await Promise.all(PODS.map((name) => home.find(Pod, name)));
    const areReplaced = pods.every(
      (pod) => pod?.spec?.containers[0]?.image?.includes(`:${release}-`) && condition(pod, 'Ready').status === 'True',
    );
    const all = await Promise.all(VALIDATORS.map((name) => home.status(name)));
    const starts = all.map(({ models }) => models.find(({ name }) => name === ORDERS.name)?.startedFrom);
    return areReplaced && !starts.includes(undefined);
  });
}

/** Pods of the embedded cluster have addresses of loopback. */
function ask<Answer>(home: Home, pod: string, path: string, body: object): Promise<Answer> {
  return eventually(`${pod} to answer ${path}`, 90, async () => {
    const response = await fetch(`http://${(await home.find(Pod, pod))!.status!.podIP}:8080${path}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(patient(60_000)),
    });
    if (!response.ok) throw new Error(await response.text());
    return (await response.json()) as Answer;
  });
}

/** The validators certify a new version, and the server answers with it. */
async function expectNewVersionOnServer(home: Home): Promise<void> {
  const status = async () => (await home.client.get(Model, ORDERS)).status;
  const before = (await status())?.updates ?? 0;
  await eventually('a new version', 120, async () => ((await status())?.version?.age ?? 0) > before);
  const instances = [
    { price: 500, weight: 990 },
    { price: 500, weight: 10 },
  ];
  type Answer = { readonly predictions: readonly number[][]; readonly classes: readonly string[] };
  const { predictions, classes } = await ask<Answer>(home, SERVER, '/v1/models/orders:predict', { instances });
  expect(predictions.map((row) => classes[row.indexOf(Math.max(...row))])).toEqual(['late', 'punctual']);
}

/** What each pod answers with the adapter. The probabilities show a change of the weights that leaves the text as it is. */
async function completions(home: Home): Promise<readonly object[]> {
  type Answer = { readonly choices: readonly { text: string; logprobs: { token_logprobs: number[] } }[] };
  const request = { model: 'tuned', prompt: 'The card', max_tokens: 6, temperature: 0, logprobs: 1 };
  const answers = await Promise.all(PODS.map((pod) => ask<Answer>(home, pod, '/v1/completions', request)));
  return answers.map(({ choices: [first] }) => ({
    text: first!.text,
    logprobs: first!.logprobs.token_logprobs.map((value) => value.toFixed(3)),
  }));
}

/** When each copy of the uploaded file was written. A copy that was lost and fetched again would have another time. */
async function uploadedCopies(home: Home): Promise<Readonly<Record<string, number>>> {
  const copies: Record<string, number> = {};
  for await (const path of glob(join(home.folder, 'cache/embedded-murmuration/pods/claims/**/uploads/blocks/**'))) {
    const file = await stat(path);
    if (file.isFile() && (await readFile(path, 'utf8')) === ordersCsv()) copies[path] = file.mtimeMs;
  }
  return copies;
}

/** All that an upgrade must leave as it is. */
async function lastingState(home: Home) {
  const lists = await Promise.all([
    home.client.list(Model, { namespace: 'default' }),
    home.client.list(ValidatorFleet, { namespace: 'default' }),
    home.client.list(ValidatorNode, { namespace: 'default' }),
  ]);
  const objects = lists.map(({ items }) =>
    Object.fromEntries(items.map(({ metadata }) => [metadata.name, metadata.uid])),
  );
  return {
    objects,
    peerIds: await Promise.all(PODS.map(async (name) => (await home.status(name)).peerId)),
    stakeKeys: lists[2].items.map(({ metadata, status }) => `${metadata.name} ${status?.stake?.publicKey}`).sort(),
    uploads: await uploadedCopies(home),
    completions: await completions(home),
  };
}

/** All workers have the same invitation and the same cache. */
function startWorker(home: Home, { main }: Program): Lender {
  const { PATH, NODE_COMPILE_CACHE } = process.env;
  const env = { PATH, NODE_COMPILE_CACHE, HOME: join(home.folder, 'lender') };
  return startLender([join(home.folder, 'laptop.json'), '--cpus', '1', '-o', 'json'], { env, main });
}

/**
 * A host admits only workers of its own release. So the worker of that release contributes, and the other one is told what to
 * install. Both must read the same invitation and totals.
 * @param before the number of accepted tasks in the worker's totals
 * @returns that number afterwards
 */
async function expectWorkerToContribute(home: Home, host: Program, other: Program, before: number): Promise<number> {
  const merged = async () => (await home.client.get(Model, ORDERS)).status?.workers?.tasks ?? 0;
  const mergedBefore = await merged();
  const worker = startWorker(home, host);
  await worker.says('Connected', 90);
  await eventually('tasks of the worker to be merged', 120, async () => (await merged()) > mergedBefore + 1);
  const totals = JSON.parse((await worker.stop()).out);
  expect(totals.accepted).toBeGreaterThan(before);

  const refused = startWorker(home, other);
  await refused.says(`Install release ${host.release}`, 60);
  const { code, out } = await refused.ended;
  expect(code).toBe(1);
  expect(JSON.parse(out)).toEqual(totals);
  return totals.accepted;
}

test.runIf(hasHistory())(
  'an upgrade keeps the keys, the weights, an upload, an adapter, a server and a worker',
  async () => {
    await using hub = await MockHub.start({
      'test/llama': join(TINY_MODELS, 'models/llama'),
      'test/adapter': join(TINY_MODELS, 'adapters/llama'),
    });
    const upgraded = await Home.make();
    onTestFinished(() => upgraded.remove());
    const sources = await unpack(join(upgraded.folder, 'release'));
    const previous: Program = { release: PREVIOUS, main: join(sources, 'cli/main.ts') };
    const current: Program = { release: releaseVersion(), main: join(import.meta.dirname, '../../src/cli/main.ts') };
    const home = new Home(upgraded.folder, previous.main);
    const manifest = join(home.folder, 'cluster.yaml');
    await writeFile(manifest, manifestOf(hub));
    const up = ['up', '--cluster', 'embedded', '--manifest', manifest];

    await home.done(...up);
    onTestFinished(() => home.client.close());
    await trainOnUpload(home);
    await home.done('worker', 'invite', ORDERS.name, '--out', join(home.folder, 'laptop.json'), '--enable');
    await rolledOut(home, PREVIOUS);
    const accepted = await expectWorkerToContribute(home, previous, current, 0);
    await expectNewVersionOnServer(home);
    const lasting = await lastingState(home);
    expect(Object.keys(lasting.uploads)).toHaveLength(VALIDATORS.length);
    const downloads = hub.requests.length;
    const { age } = (await home.client.get(Model, ORDERS)).status!.version!;

    await upgraded.done(...up);
    await rolledOut(home, current.release);
    await expectWorkerToContribute(home, current, previous, accepted);
    await expectNewVersionOnServer(home);
    // The bins of the table change, so a checkpoint may not fit, and the last version is converted. upgrade-stored has Models where it must.
    for (const name of VALIDATORS) {
      const orders = (await home.status(name)).models.find((one) => one.name === ORDERS.name);
      expect(orders?.startedFrom).toBeOneOf(['checkpoint', 'certified']);
      expect(orders?.startedAtAge).toBeGreaterThanOrEqual(age);
    }
    expect(await lastingState(home)).toEqual(lasting);
    expect(hub.requests).toHaveLength(downloads);
  },
);
