/** Runs each command with the permissions that its row of the table lists, and no others. Each test goes on from the one before. */
import { copyFile, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { COMMANDS, permissionsOf, TRAINING_COMMANDS } from '../../src/cli/doctor/permissions.ts';
import { run } from '../../src/cli/run.ts';
import { LOCAL_RUNTIME } from '../../src/cli/train/code/runtime.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorFleet } from '../../src/operator/kinds.ts';
import { numpyPython } from '../code/python.ts';
import { fakeIo } from '../unit/cli/fake-io.ts';
import { modelFolder } from '../unit/ml/learning/lora/engines.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { eventually, Home } from './cluster.ts';
import { loansCsv, lossSteps, object } from './losses.ts';
import { startRoleProxy } from './role-proxy.ts';

const namespace = 'default';
let home: Home;
let python: string;
const { hasReason, modelWhere } = lossSteps(() => home);
/** What each command has asked for so far. */
const used = new Map<string, readonly string[]>();

/**
 * Runs a command, and returns its output.
 * @param until for a command that runs until Ctrl-C: it is stopped once it has used all its permissions with this verb
 */
async function murmur(line: string, { exitCode = 0, until = '' } = {}): Promise<string> {
  const words = line.split(' ');
  const command = words[0] as keyof typeof COMMANDS;
  const role: readonly string[] = COMMANDS[command];
  using proxy = await startRoleProxy(home, role);
  const io = fakeIo({
    env: { ...home.env, KUBECONFIG: proxy.kubeconfig },
    folder: home.folder,
    terminal: command === 'top',
    now: Date.now,
    wait: (ms, signal) => sleep(ms, undefined, { signal }),
  });
  const ended = run(words, io);
  if (until !== '')
    await eventually(
      until,
      30,
      async () => role.every((one) => !one.startsWith(until) || proxy.asked.has(one)) && io.written.out() !== '',
    ).finally(() => io.stop.abort());
  const code = await ended;
  const output = io.written.out() + io.written.err();
  used.set(command, [...(used.get(command) ?? []), ...proxy.asked]);
  // A command may go on after a refusal, and show less than it should.
  expect
    .soft(
      [...proxy.asked].filter((permission) => !role.includes(permission)),
      line,
    )
    .toEqual([]);
  expect.soft(code, `${line}\n${output}`).toBe(exitCode);
  return output;
}

const remove = (name: string) => home.client.delete(Model, { namespace, name });
const changeFleet = (spec: object) => home.client.patch(ValidatorFleet, { namespace, name: 'tern' }, { spec });

beforeAll(async () => {
  [python, home] = await Promise.all([numpyPython(), Home.make()]);
  // Through the proxy, `train` sees a real cluster, whose images have Python.
  const command = ['murmur', 'code', 'relay', '--', python, '-m', 'murmuration', 'run', 'approach.py'];
  const runtimes = [{ ...LOCAL_RUNTIME, podTemplate: { spec: { containers: [{ name: 'code', command }] } } }];
  const manifest = join(home.folder, 'fleet.yaml');
  await writeFile(manifest, object('ValidatorFleet', 'tern', { replicas: 1, template: { spec: { runtimes } } }));
  await writeFile(join(home.folder, 'loans.csv'), loansCsv());
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
});
afterAll(() => home.remove());

test('an administrator drains a validator, and pauses an upgrade', async () => {
  for (const line of [
    'drain tern-0',
    'drain tern-0 --undo',
    'upgrade pause tern',
    'upgrade resume tern',
    'upgrade status',
  ])
    await murmur(line);
});

test('a table is trained, used and pulled', async () => {
  await murmur('train loans.csv --label outcome --yes');
  expect(await murmur('predict loans --file loans.csv')).toContain('repaid');
  await murmur('evaluate loans loans.csv');
  await murmur('pull loans --out pulled');
  await murmur('versions loans');
  await murmur(`rollback loans --to ${(await home.find(Model, 'loans'))?.status?.servedVersion?.age}`);
  await murmur('promote loans');
});

test('the fleet is watched', async () => {
  for (const line of ['status', 'logs tern', 'peers tern-0', 'plot loans', 'search loans']) await murmur(line);
  await murmur('top', { until: 'list' });
  await murmur('ui', { until: 'watch' });
});

test('a sleeping fleet is woken', async () => {
  await home.client.patch(Model, { namespace, name: 'loans' }, { spec: { serving: { scaleToZero: {} } } });
  await changeFleet({ sleep: { afterSeconds: 10 } });
  for (const line of ['predict loans --file loans.csv', 'pull loans --out woken']) {
    await hasReason('loans', 'Serving', 'Asleep');
    await eventually('no pods', 120, async () => (await home.client.list(Pod, { namespace })).items.length === 0);
    expect(await murmur(line)).toContain('Waking');
  }
  await changeFleet({ sleep: null });
  await remove('loans');
});

test('own code is trained, and its logs are read', async () => {
  await mkdir(join(home.folder, 'code'));
  await copyFile(join(import.meta.dirname, 'code', 'approach.py'), join(home.folder, 'code', 'approach.py'));
  const train = `train code/approach.py --name approach --yes --python ${python}`;
  expect(await murmur(`${train} --config goal=far`, { exitCode: 1 })).toContain('Traceback');
  await murmur(train);
  await home.client.patch(Model, { namespace, name: 'approach' }, { spec: { code: { rounds: 1000 } } });
  await hasReason('approach', 'Learning', 'Reconciled');
  await murmur('logs approach');
  await remove('approach');
});

test('a validator gets its own data', async () => {
  const schema = { columns: [{ name: 'income' }, { name: 'debt' }], classes: ['late', 'repaid'] };
  await home.apply(object('Model', 'own', { data: { partition: 'own', label: 'outcome', schema } }));
  await murmur('own-data own loans.csv --yes');
  await remove('own');
});

test.each([
  ['chat', 'generation', 'llama', '--max-tokens 3 hello'],
  ['embed', 'embedding', 'bert', 'hello'],
])('a pretrained model answers %s', async (command, task, name, rest) => {
  await using hub = await MockHub.start({ 'birds/tiny': modelFolder(name) });
  const architecture = { pretrained: { hub: 'birds/tiny', endpoint: hub.url } };
  await home.apply(object('Model', name, { task, architecture, shards: { replicas: 1 } }));
  await modelWhere(name, 'to be ready', ({ status }) => status?.ready === 'yes');
  await murmur(`${command} ${name} ${rest}`);
});

test('every command of the table has run, and the role for training has no permission that none of them used', () => {
  expect([...used.keys()].sort()).toEqual(Object.keys(COMMANDS).sort());
  const all = Object.keys(TRAINING_COMMANDS).flatMap((command) => used.get(command));
  expect(permissionsOf(TRAINING_COMMANDS).filter((permission) => !all.includes(permission))).toEqual([]);
});
