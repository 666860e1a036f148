import { execFileSync } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { patient } from '../time-limits.ts';
import { condition, eventually, Home } from './cluster.ts';
import { commandIn, loansCsv, lossSteps, object } from './losses.ts';

const PREDICT = 'murmur predict loans --file request.json';
const keyOf = (name: string) => ({ namespace: 'default', name });
let home: Home;
let kubectl: string;
const { shell, atRest } = lossSteps(
  () => home,
  () => ({ PATH: `${dirname(kubectl)}${delimiter}${process.env.PATH}` }),
);

beforeAll(async () => {
  kubectl = execFileSync('tools/get.sh', ['kubectl'], { encoding: 'utf8' }).trim();
  home = await Home.make();
  const rows = loansCsv()
    .split('\n')
    .map((row, at) => `${at === 0 ? 'loan_id' : `L${at}`},${row}`);
  await writeFile(join(home.folder, 'loans.csv'), rows.join('\n'));
  await writeFile(
    join(home.folder, 'request.json'),
    JSON.stringify({ instances: [{ loan_id: 'L7', income: 0.9, debt: 0.1 }] }),
  );
  const manifest = join(home.folder, 'fleet.yaml');
  await writeFile(manifest, object('ValidatorFleet', 'tern', { replicas: 1 }));
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
  await shell('murmur train loans.csv --label outcome');
  await home.client.patch(Model, keyOf('loans'), { spec: { serving: { scaleToZero: {} } } });
  await atRest('loans');
}, patient(400_000));
afterAll(() => home?.remove());

test('a request may have the column that train has left out', async () => {
  expect(
    await shell(
      'kubectl create --raw /api/v1/namespaces/default/pods/tern-0:8080/proxy/v1/models/loans:predict -f request.json',
    ),
  ).toContain('"predictions"');
});

test('predict answers although the only pod is being replaced', async () => {
  await home.client.delete(Pod, keyOf('tern-0'));
  await eventually(
    'the validator to be away',
    60,
    async () => condition(await home.find(ValidatorNode, 'tern-0'), 'Ready').status !== 'True',
  );
  expect(await shell(PREDICT)).toContain('repaid');
});

test.each([
  ['suspended', { suspend: true }],
  ['scaled to zero', { replicas: 0 }],
  ['asleep', { sleep: { afterSeconds: 20 } }],
])('logs says that a fleet is %s, and its advice brings the pod back', async (state, spec) => {
  await home.client.patch(ValidatorFleet, keyOf('tern'), { spec });
  await eventually(
    'the validator to stop',
    180,
    async () => condition(await home.find(ValidatorNode, 'tern-0'), 'PodReady').reason === 'ScaledToZero',
  );
  const { err } = await home.murmur('logs', 'tern');
  expect(err).toContain(`The fleet tern is ${state}`);
  expect((await home.murmur('logs', 'loans')).err).toBe(err);
  if (state !== 'asleep')
    for (const command of ['status', 'versions loans'])
      expect(await shell(`murmur ${command}`)).toContain(commandIn(err.trim()));
  await shell(commandIn(err.trim()));
  await eventually('the pod to be back', 60, () => home.find(Pod, 'tern-0'));
  expect(await shell(PREDICT)).toContain('repaid');
});

test('kubectl delete vn --all returns, and a fleet of one keeps its version', async () => {
  const { cid } = (await home.find(Model, 'loans'))!.status!.servedVersion!;
  await shell('kubectl delete vn --all');
  await eventually('the temporary validator to be gone', 180, async () => !(await home.find(ValidatorNode, 'tern-1')));
  expect(await shell(PREDICT)).toContain(cid);
});
