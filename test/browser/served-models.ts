/** A real validator with models of each kind, and their objects in the API server. */
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { request } from 'undici';
import { unproxied } from '../../src/client/pod/exchange.ts';
import { seeded } from '../../src/lib/base/index.ts';
import type { Transport } from '../../src/lib/kube/index.ts';
import { apiKeyDigestOf, type CharterModel } from '../../src/network/membership/index.ts';
import type { TestApi } from '../apiserver/harness.ts';
import { typed } from '../unit/cli/mapping-words.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { tinyFolder } from '../unit/ml/pretrained/recorded-encoders.ts';
import { tinyModel } from '../unit/ml/serving/pretrained-stand.ts';
import { digits, eventually, Flock } from '../unit/validator/flock.ts';

import { creatorIn } from './made-up-fleet.ts';

export const API_KEY = 'sésame';
/** The name of a class. It would run if anything took it for markup. */
export const MARKUP = '<img src=x onerror=window.broken=1>';
const NODE = 'flock-0';

function birdsCsv(seed = 1): string {
  const random = seeded(seed);
  const rows = Array.from({ length: 1200 }, () => {
    const span = 20 + 60 * random();
    const seen = span + 20 * (random() - 0.5);
    const kind = seen < 35 ? 'finch' : seen < 65 ? 'starling' : MARKUP;
    return `${span.toFixed(1)},${random() < 0.5 ? 'wood' : 'town'},${kind}`;
  });
  return ['span,home,kind', ...rows].join('\n');
}

const tableModel = (name: string, number: number, task: string, label: string, data = {}): CharterModel => ({
  ...digits({
    task,
    data: { source: { configMap: { name: 'birds' } }, label, split: { testRows: 300 }, ...data },
    learning: { waitMilliseconds: 10, earlyStopping: { patience: 200 } },
    serving: { version: 'best' },
    architecture: { preset: 'tabular' },
    versions: { everyAge: 200, minimumVoters: 1 },
  }),
  name,
  uid: `b8a7c0de-0000-4000-8000-00000000000${number}`,
});

const NODE_READINGS = [
  { nodes: ['west'], mapping: typed('--rename millimetres=span --factor span=0.1 --map home:W=wood') },
  { nodes: ['east'] },
];

const worker = { peerId: '', until: '2030-01-31T00:00:00Z', tasks: 6, rows: 60 };
const ROUNDS = {
  round: 9,
  members: [{ name: 'north', rounds: 7, share: '0.25', shortened: 2 }],
  waitingFor: ['south'],
};
const WORKERS = {
  ...{ addresses: [], invited: 1, connected: 1, working: 1, dropped: 1, tasks: 12, rows: 120, replays: 7 },
  peers: [
    { ...worker, name: 'laptop', state: 'working' },
    { ...worker, name: 'lazy', state: 'dropped', reason: MARKUP },
  ],
};

/** @returns what stands for the pod proxy, since the validator runs in this process */
export async function startModels(
  api: TestApi,
  namespace: string,
  stack: AsyncDisposableStack,
): Promise<Transport['request']> {
  const specs = {
    llama: { task: 'generation', serving: { apiKeySecretRef: { name: 'keys' } } },
    gpt2: { task: 'generation' },
    bert: { task: 'embedding' },
    'bert-regression': { task: 'regression' },
  };
  const hub = stack.use(
    await MockHub.start(Object.fromEntries(Object.keys(specs).map((name) => [`test/${name}`, tinyFolder(name)]))),
  );
  const pretrained = Object.entries(specs).map(([name, spec], at) => tinyModel(name, spec, { endpoint: hub.url }, at));
  const models = [
    ...pretrained,
    tableModel('birds', 1, 'classification', 'kind'),
    tableModel('spans', 2, 'regression', 'span', { missing: 'fill' }),
    { ...tableModel('mapped', 3, 'classification', 'kind', { partition: 'own' }), nodeReadings: NODE_READINGS },
    {
      ...digits({ versions: { everyAge: 200, minimumVoters: 1 }, learning: { earlyStopping: { patience: 200 } } }),
      uid: 'b8a7c0de-0000-4000-8000-000000000004',
    },
  ];
  const flock = stack.use(await Flock.make());
  const bird = await flock.hatch(NODE);
  const folder = path.join(bird.folder, 'mounts/configmap/birds');
  await mkdir(folder, { recursive: true });
  await writeFile(path.join(folder, 'data.csv'), birdsCsv());
  await writeFile(path.join(bird.folder, 'own.csv'), birdsCsv(2));
  await flock.charter([bird.member], models);
  const { url } = (await flock.start(bird)).running;
  const reportOf = async (uid: string) =>
    (await flock.status(NODE)).models.find((one: CharterModel) => one.uid === uid);
  for (const [at, model] of pretrained.entries()) {
    const pin = await eventually(
      `${model.name} to be pinned`,
      30,
      async () => (await reportOf(model.uid))?.pretrained?.pin,
    );
    models[at] = { ...model, pin, apiKeyDigest: apiKeyDigestOf(model.uid, API_KEY) };
  }
  await flock.charter([bird.member], models);

  const create = creatorIn(api, namespace);
  await create('validatornodes', NODE, 'ValidatorNode', {}, { podName: NODE });
  for (const { uid, name, spec } of models) {
    const { best } = await eventually(`${name} to be served`, 90, async () => {
      const report = await reportOf(uid);
      return (spec.data === undefined ? report?.serves : report?.best) && report;
    });
    // The page asks for this at once, and a version is certified before it is loaded.
    if (spec.data !== undefined)
      await eventually(`${name} to be evaluated`, 90, async () => {
        const { statusCode, body } = await request(`${url}/v1/models/${name}/evaluation`);
        await body.dump();
        return statusCode !== 503;
      });
    const servedVersion = best && { cid: best.cid, short: 'bafy', age: best.age, updates: best.updates };
    await create('models', name, 'Model', spec, {
      servedVersion,
      ...(name === 'spans' && { workers: WORKERS, commonRounds: ROUNDS }),
    });
  }
  return async ({ path: proxied, method, headers, body = null, signal }) => {
    const answer = await request(`${url}${unproxied(proxied)?.path}`, { method, headers, body, signal });
    return { status: answer.statusCode, retryAfter: undefined, body: answer.body };
  };
}
