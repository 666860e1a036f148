/** Own code that answers requests, as docs/guides/own-code.md describes it. Each test continues from the one before. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { LABELS } from '../../../src/api/index.ts';
import { LOCAL_RUNTIME } from '../../../src/cli/train/code/runtime.ts';
import { Pod, Secret, Service } from '../../../src/lib/kube/index.ts';
import { Model, ValidatorFleet } from '../../../src/operator/kinds.ts';
import { numpyPython } from '../../code/python.ts';
import { type Asked, answersDuring, scriptOf } from '../../code/served-script.ts';
import { condition, eventually, Home } from '../cluster.ts';
import { object } from '../losses.ts';

const KEY = { namespace: 'default', name: 'mine' };
let home: Home;
let script: string;
let url: string;
let apiKey = '';

const train = async (text: string, ...more: string[]) => {
  await writeFile(script, text);
  return home.murmur('train', script, ...more);
};
const ask = async (rows: readonly number[], path = ''): Promise<Asked> => {
  const headers = { authorization: `Bearer ${apiKey}` };
  const response = await fetch(`${url}${path}:predict`, {
    method: 'POST',
    headers,
    body: JSON.stringify({ instances: rows }),
  });
  return { status: response.status, ...((await response.json()) as object) };
};
const servingPods = async () =>
  (await home.client.list(Pod, { namespace: 'default' })).items.filter(
    ({ metadata }) => metadata.labels?.[LABELS.servingFor],
  );

const underLoad = (act: () => Promise<unknown>) => answersDuring(ask, act);

beforeAll(async () => {
  home = await Home.make();
  script = join(home.folder, 'mine', 'train.py');
  await mkdir(join(script, '..'));
});
afterAll(() => home.remove());

test('a script with predict answers when train ends, through the command and the Service', async () => {
  const { code, out, err } = await train(scriptOf(1), '--python', await numpyPython(), '--config', 'unit=$(m)');
  expect([code, out], err).toEqual([0, expect.stringContaining('predict mine')]);
  await writeFile(join(home.folder, 'rows.jsonl'), '4\n8\n');
  expect((await home.done('predict', 'mine', '--file', join(home.folder, 'rows.jsonl'), '-o', 'csv')).out).toMatch(
    /1,1,\$\(m\)\n.*1,2,/,
  );

  await home.connect();
  await home.client.patch(Model, KEY, { spec: { serving: { service: { type: 'NodePort' } } } });
  url = await eventually('the node port', 60, async () => {
    const port = (await home.find(Service, 'mine-serving'))?.spec?.ports?.[0]?.nodePort;
    const address = `http://127.0.0.1:${port}/v1/models/mine`;
    return port !== undefined && (await fetch(address).catch(() => undefined))?.ok ? address : undefined;
  });
  expect(await ask([4])).toMatchObject({ predictions: [{ mark: 1, scaled: 1, unit: '$(m)' }], model_version: '5' });
  expect(condition(await home.find(Model, 'mine'), 'Serving').status).toBe('True');
});

test('rows that the code refuses fail only their own request, and its error text stays in its log', async () => {
  const answers = await Promise.all([1, 2, -1, 3, 4, 5, 6, 7].map((row) => ask([row])));
  expect(answers.map(({ status }) => status)).toEqual([200, 200, 400, 200, 200, 200, 200, 200]);
  expect(answers[2]!.error).toMatch(/inputs numbers \[1\]: ValueError at train.py:\d+/);
  expect(answers[2]!.error).not.toContain('private');
  const advice = answers[2]!.error.split('Read it with: murmur ')[1].split(' ');
  expect((await home.done(...advice)).out).toContain('ValueError: a private remark');
});

test('no request fails while worse code is held back, better code takes over, and that is rolled back', async () => {
  expect(
    await underLoad(async () => expect((await train(scriptOf(2, 3))).err).toContain('Version 5 still answers')),
  ).toEqual(['1 0.25']);
  const held = await eventually(
    'the held-back version to be asked',
    60,
    async () => (await ask([16], '@10')).predictions,
  );
  expect(held[0].mark).toBe(2);

  const changed = await underLoad(async () => expect((await train(scriptOf(3), '--config', 'unit=km')).code).toBe(0));
  expect([changed[0], changed.at(-1), changed.filter((one) => !/^[13] 0/.test(one))]).toEqual([
    '1 0.25',
    '3 0.0625',
    [],
  ]);
  await eventually('the pods of the other code to go', 60, async () => (await servingPods()).length === 2);

  expect(await underLoad(() => home.done('rollback', 'mine'))).toEqual(['3 0.0625', '1 0.25']);
  expect((await ask([4])).predictions).toEqual([{ mark: 1, scaled: 1, unit: '$(m)' }]);
  expect((await ask([4], '@15')).error).toContain('roll back to it, or promote it');
  await home.done('promote', 'mine');
});

test('no request fails while all serving pods are replaced', async () => {
  const replace = async (): Promise<void> => {
    const before = await servingPods();
    for (const { metadata } of before) await home.client.delete(Pod, { namespace: 'default', name: metadata.name });
    await eventually('their successors', 60, async () =>
      (await servingPods()).every(({ metadata }) => before.every((one) => one.metadata.uid !== metadata.uid)),
    );
  };
  expect(await underLoad(replace)).toEqual(['3 0.0625']);
});

test('servers answer with an API key while the validators sleep', async () => {
  apiKey = 'a-key-that-is-long-enough';
  await home.client.create(Secret, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { ...KEY, name: 'key' },
    stringData: { apiKey },
  });
  await home.apply(
    object('ValidatorFleet', 'web', {
      replicas: 1,
      template: { spec: { network: 'trainers', role: 'server', runtimes: [LOCAL_RUNTIME] } },
    }),
  );
  await home.client.patch(Model, KEY, { spec: { serving: { apiKeySecretRef: { name: 'key' } } } });
  await home.client.patch(ValidatorFleet, { ...KEY, name: 'trainers' }, { spec: { sleep: { afterSeconds: 20 } } });
  await eventually('only the pod of the server to be left', 180, async () => {
    const names = (await servingPods()).map(({ metadata }) => metadata.labels?.[LABELS.servingFor]);
    return names.join() === 'web-0';
  });
  expect(await ask([16])).toMatchObject({ predictions: [{ mark: 3, scaled: 1, unit: 'km' }] });
  const key = apiKey;
  apiKey = 'another';
  expect((await ask([16])).status).toBe(401);
  apiKey = key;
});

test('a request wakes a server that has scaled to zero, and gets its answer', async () => {
  const front = { network: 'trainers', role: 'server' };
  await home.apply(object('ValidatorFleet', 'front', { replicas: 1, template: { spec: front } }));
  const serving = { scaleToZero: {}, validatorSelector: { [LABELS.fleet]: 'web' } };
  await home.client.patch(Model, KEY, { spec: { serving } });
  await home.client.patch(ValidatorFleet, { ...KEY, name: 'web' }, { spec: { sleep: { afterSeconds: 20 } } });
  await eventually('the last serving pod to go', 180, async () => (await servingPods()).length === 0);
  expect(await ask([16])).toMatchObject({ predictions: [{ mark: 3, scaled: 1 }] });
  await home.client.patch(Model, KEY, { spec: { serving: { scaleToZero: null, validatorSelector: null } } });
});

test('code that cannot be served fails train with its traceback, and the earlier version answers', async () => {
  const { code, err } = await train(scriptOf(4, 0, 'if settings.serving:\n    raise RuntimeError("no GPU")'));
  expect([code, err]).toEqual([1, expect.stringMatching(/ServingFailed: Version \d+ answers.*RuntimeError: no GPU/s)]);
  expect((await ask([16])).predictions[0].mark).toBe(3);
});
