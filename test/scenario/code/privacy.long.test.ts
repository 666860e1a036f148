/** A PyTorch script with `murmuration.private` on two validators. Each test continues from the one before. */
import { execFile } from 'node:child_process';
import { appendFile, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { Pod } from '../../../src/lib/kube/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { numpyPython, opacusPython } from '../../code/python.ts';
import { condition, eventually, Home } from '../cluster.ts';

const STEPS = 800;
const COMMAND = /^ {4}murmur (train samples\/code\/private\/train\.py .*)$/m;

/** Counts the real steps of all pods in a file, and holds them up in the middle of a round at a limit that the test raises. */
const counter = (folder: string): string => `
import pathlib, time
from torch.optim.optimizer import register_optimizer_step_post_hook

def count(*_):
    steps, limit = (pathlib.Path(${JSON.stringify(folder)}, name) for name in ("steps", "limit"))
    with steps.open("a") as file:
        file.write("x")
    while steps.stat().st_size >= int(limit.read_text() or 0):
        time.sleep(0.1)

register_optimizer_step_post_hook(count)
EPOCHS = 20`;

const EPSILON_OF_OPACUS = `
import sys
from opacus.accountants import RDPAccountant
accountant = RDPAccountant()
for steps in sys.argv[2:]:
    accountant.history = [(float(sys.argv[1]), 0.02, int(steps))]
    print(accountant.get_epsilon(1e-5))
`;

let home: Home;
let python: string;
let command: readonly string[];
/** What the status has shown at each fault and at the end. */
const shown: NonNullable<NonNullable<Model['status']>['privacy']>[] = [];

const path = (name: string): string => join(home.folder, name);
const taken = async (): Promise<number> => (await readFile(path('steps'))).length;
const allow = (steps: number): Promise<void> => writeFile(path('limit'), String(steps));
const trainingPods = async (): Promise<string[]> =>
  (await home.client.list(Pod, { namespace: 'default' })).items
    .map(({ metadata }) => metadata.name)
    .filter((name) => name.includes('rings'));

beforeAll(async () => {
  [home, python] = await Promise.all([Home.make(), opacusPython()]);
  await mkdir(path('rings'));
  const sample = await readFile('samples/code/private/train.py', 'utf8');
  await writeFile(path('rings/train.py'), sample.replace('\nEPOCHS = 20', counter(home.folder)));
  await Promise.all([writeFile(path('steps'), ''), allow(0)]);
  const [, , ...flags] = COMMAND.exec(await readFile('docs/guides/privacy.md', 'utf8'))![1]!.split(' ');
  const more = ['--privacy', `steps=${STEPS}`, '--local-steps', '25', '--validators', '2', '--python', python];
  command = ['train', path('rings/train.py'), ...flags, ...more];
  await home.done('up', '--no-manifest');
});
afterAll(() => home.remove());

test('no restart spends more than the status says, and the run ends with the budget', async () => {
  const training = home.murmur(...command);
  onTestFinished(() => allow(10 * STEPS));
  const remove = (name: string) => home.client.delete(Pod, { namespace: 'default', name }, { gracePeriodSeconds: 0 });
  const faults = [
    async () => remove((await trainingPods())[0]!),
    () => remove('trial-2-trainers-1'),
    async () =>
      process.kill((await home.processes()).find(({ words }) => words.includes(' operator '))!.pid, 'SIGKILL'),
  ];
  for (const [at, fault] of faults.entries()) {
    const limit = 60 + 150 * at;
    await allow(limit);
    await eventually(`${limit} steps`, 120, async () => (await taken()) >= limit);
    const steps = await taken();
    const { privacy } = (await home.find(Model, 'rings'))!.status!;
    expect(privacy!.spentSteps).toBeGreaterThanOrEqual(steps);
    expect(privacy!.spentSteps).toBeLessThan(STEPS);
    shown.push(privacy!);
    await fault();
  }
  await allow(10 * STEPS);
  const { code, out, err } = await training;
  expect(code, err).toBe(0);
  expect(out).toMatch(/The code declares an epsilon of [\d.]+ at delta 0.00001: 800 of 800 steps are spent/);

  const model = await home.find(Model, 'rings');
  shown.push(model!.status!.privacy!);
  expect(model!.status!.privacy).toMatchObject({ spentSteps: STEPS, declaredByCode: true });
  expect(condition(model, 'Learning').reason).toBe('PrivacyBudgetSpent');
  expect(await taken()).toBeLessThan(STEPS);
  expect(await taken()).toBeGreaterThan(STEPS / 2);
  expect(Number(model!.status!.bestVersion!.metrics!.accuracy)).toBeGreaterThan(0.85);
  expect(model!.status!.code!.sites!.map(({ rows }) => rows)).toEqual([undefined, undefined]);
  await eventually('the pods to go', 60, async () => (await trainingPods()).length === 0);
  expect((await home.done('status')).out).toContain('800 of 800 steps, as the code declares');
});

test("each epsilon of the status is that of Opacus's accountant, rounded up", async () => {
  const given = [shown[0]!.noiseMultiplier, ...shown.map(({ spentSteps }) => String(spentSteps))];
  const { stdout } = await promisify(execFile)(python, ['-c', EPSILON_OF_OPACUS, ...given]);
  const above = stdout
    .trim()
    .split('\n')
    .map((theirs, at) => Number(shown[at]!.spentEpsilon) - Number(theirs));
  expect(above.map((difference) => difference >= 0 && difference < 0.002)).toEqual([true, true, true, true]);
});

test('changed code gets no pods, and the result stays', async () => {
  const pulled = async () => (await home.find(Model, 'rings'))!.status!.bestVersion!.cid;
  const before = [await taken(), await pulled(), []];
  await appendFile(path('rings/train.py'), '# changed\n');
  expect((await home.done(...command)).out).toContain('the privacy budget was spent already');
  expect([await taken(), await pulled(), await trainingPods()]).toEqual(before);
  await home.done('pull', 'rings', '--out', path('pulled'));
});

test('the same script under another name gets no steps, and the command says why', async () => {
  const { code, err } = await home.murmur(...command, '--name', 'again');
  expect([code, err]).toEqual([1, expect.stringContaining('learning.privacy.totalEpsilon')]);
  expect((await home.find(Model, 'again'))?.status?.privacy?.spentSteps).toBe(0);
  await home.client.delete(Model, { namespace: 'default', name: 'again' });
});

test('the same command after the deletion of the Model brings its result back', async () => {
  const { status, metadata } = (await home.find(Model, 'rings'))!;
  await home.client.delete(Model, { namespace: 'default', name: 'rings' });
  await home.done(...command);
  expect((await home.find(Model, 'rings'))?.status).toMatchObject({
    keptUid: metadata.uid,
    bestVersion: { cid: status!.bestVersion!.cid },
    privacy: { spentSteps: STEPS },
  });
  await home.done('pull', 'rings', '--out', path('pulled-again'));
});

test('the epochs of a script give the rounds of its invitation', async () => {
  const script = join(await mkdtemp(join(tmpdir(), 'epochs-')), 'train.py');
  const lines = [
    'import murmuration, torch',
    'model = torch.nn.Linear(2, 1)',
    'run = murmuration.join(model, torch.optim.SGD(model.parameters()), evaluate=lambda: {"loss": 1.0})',
    'for epoch in run.epochs(5, local_epochs=2): pass',
  ];
  await writeFile(script, lines.join('\n'));
  onTestFinished(() => rm(dirname(script), { recursive: true }));
  expect((await home.done('network', 'model', '--python', python, script)).out).toContain('rounds: 3\n');
});

test('the Model of an invitation gets the flags for slow links and sites', async () => {
  const flags = ['--bits', '8', '--asynchronous', '--python', await numpyPython()];
  const { out } = await home.done('network', 'model', 'samples/code/numpy/train.py', ...flags);
  expect(out).toMatch(/compression:\s+bits: 8\s+commonRounds:\s+asynchronous: true/);
});

test('a script without the function is refused before an invitation is made of it', async () => {
  const model = ['network', 'model', '--privacy', 'epsilon=3', '--python'];
  const { code, err } = await home.murmur(...model, await numpyPython(), 'samples/code/numpy/train.py');
  expect([code === 0, err]).toEqual([false, expect.stringContaining('take the batches from murmuration.private(')]);
  const { out } = await home.done(...model, python, 'samples/code/private/train.py');
  expect(out).toMatch(/rounds: 20\n.*privacy:\s+epsilon: "3"/s);
});
