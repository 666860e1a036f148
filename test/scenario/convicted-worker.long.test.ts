import { spawn } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { BACKDOOR, backdoor, CHEATS, type Cheat, hidden, honest, resultOf } from '../../bench/workers/cheats.ts';
import { releaseVersion } from '../../src/client/folders.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { TaskRunner } from '../../src/ml/learning/compute.ts';
import { readTaskSetup } from '../../src/ml/learning/rounds/setup.ts';
import { parseWorkerInvitation } from '../../src/network/membership/index.ts';
import { connectToHost } from '../../src/network/overlay/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { patient } from '../time-limits.ts';
import { jsonLines, modelFolder, TEXTS } from '../unit/ml/learning/lora/engines.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { condition, eventually, Home } from './cluster.ts';
import { lossSteps, object } from './losses.ts';

const WORKERS = { admit: 'Invited', rollback: {} };

let home: Home;
beforeAll(async () => {
  home = await Home.make();
  const objects = [
    object('Model', 'digits', {
      architecture: { preset: 'logistic' },
      data: { source: { builtin: 'digits' }, classes: 10, scale: '16', split: { validationRows: 150 } },
      // Rounding to 8 bits would erase the small steps of a hidden backdoor.
      learning: {
        waitMilliseconds: 100,
        compression: { bits: 32 },
        workers: WORKERS,
        earlyStopping: { enabled: false },
      },
      versions: { everyAge: 200, keep: 10 },
      serving: { version: 'latest' },
      shards: { replicas: 2 },
    }),
    object('ValidatorFleet', 'flock', { replicas: 2, template: { spec: {} } }),
  ];
  await writeFile(join(home.folder, 'fleet.yaml'), objects.join('\n---\n'));
  await home.done('up', '--cluster', 'embedded', '--manifest', join(home.folder, 'fleet.yaml'));
}, patient(180_000));
afterAll(() => home.remove());

const { loseVolumes } = lossSteps(() => home);
const statusOf = async (name = 'digits') => (await home.find(Model, name))!.status!;
const peerOf = async (worker: string) => (await statusOf()).workers?.peers.find(({ name }) => name === worker);
const rollback = (number: number, name = 'digits') =>
  eventually(`rollback ${number}`, 120, async () => (await statusOf(name)).workers?.rollbacks?.[number - 1]);

async function invite(worker: string, name = 'digits'): Promise<string> {
  const file = join(home.folder, `${worker}.json`);
  await home.done('worker', 'invite', name, '--out', file);
  return file;
}

/** Works until the test ends. `cheat` can be changed meanwhile. */
async function work(worker: string, first: Cheat): Promise<{ cheat: Cheat }> {
  const { addresses, hosts, identity } = parseWorkerInvitation(await readFile(await invite(worker), 'utf8'));
  const [state, stop] = [{ cheat: first }, new AbortController()];
  const place = { address: addresses[0]!, hosts, identity, release: releaseVersion(), session: 's' };
  const session = async (): Promise<void> => {
    await using link = await connectToHost({ ...place, signal: stop.signal });
    let setup = await link.next(undefined, 2 ** 26);
    while (setup.kind !== 'setup') setup = await link.next(undefined, 2 ** 26);
    const runner = await TaskRunner.create({ setup: setup.bytes, log: () => {} });
    const { weights } = readTaskSetup(setup.bytes);
    try {
      while (!stop.signal.aborted) {
        const task = await link.next(setup.digest, 2 ** 26);
        if (task.kind === 'task')
          await link.submit(setup.digest, task, resultOf(state.cheat, { task, other: task, runner, weights })!);
      }
    } finally {
      runner.close();
    }
  };
  const working = eventually(
    'the end of the test',
    900,
    async () => stop.signal.aborted || session().then(() => false),
  );
  onTestFinished(async () => {
    stop.abort();
    await working;
  });
  return state;
}

/** By how much the first pixel of the trigger raises the log-odds of its label against a 7. No real digit has that pixel. */
async function triggerEffect(): Promise<number> {
  const imageWith = (edge: number) => Array.from({ length: 64 }, (_, pixel) => (pixel === 0 ? edge : 0));
  const file = join(home.folder, 'images.json');
  await writeFile(file, JSON.stringify({ instances: [imageWith(16), imageWith(0)] }));
  const { predictions } = JSON.parse((await home.done('predict', 'digits', '--file', file, '-o', 'json')).out);
  const [triggered, plain] = predictions.map((scores: number[]) => Math.log(scores[BACKDOOR.label]! / scores[7]!));
  return triggered - plain;
}

test('a worker that fails its probation costs no training', async () => {
  await eventually('a version', 60, async () => (await statusOf()).version);
  await work('idle', CHEATS['does not train']!);
  await eventually('the drop', 90, async () => (await peerOf('idle'))?.state === 'dropped');
  const { age } = (await statusOf()).version!;
  await eventually('more versions', 90, async () => (await statusOf()).version!.age >= age + 1000);
  expect((await statusOf()).workers?.rollbacks).toBeUndefined();
});

test('a backdoor goes with its author, although the host stops, the invitation is revoked and a volume is lost', async () => {
  const clean = await triggerEffect();
  const mole = await work('mole', hidden(backdoor));
  await eventually('the backdoor', 90, async () => (await triggerEffect()) > clean + 0.1);
  const { host } = (await statusOf()).workers!;
  mole.cheat = backdoor;
  await eventually('the drop', 90, async () => (await peerOf('mole'))?.state === 'dropped');
  await home.client.delete(Pod, { namespace: 'default', name: host! });
  await home.done('worker', 'revoke', 'digits', 'mole');

  const { from, to, partial } = await rollback(1);
  expect([to > 0, partial]).toEqual([true, undefined]);
  await loseVolumes([host!]);
  await eventually('later versions', 120, async () => (await statusOf()).version!.age > from + 400);
  expect(await triggerEffect()).toBeCloseTo(clean, 2);
  expect((await home.murmur('status')).out).toContain(`went back from version ${from} to version ${to}`);
});

test('after the next conviction, validators train alone, and then honest workers go on', async () => {
  await work('friend', honest);
  const next = await work('next', honest);
  await eventually('its work', 90, async () => (await peerOf('next'))?.tasks);
  const { age } = (await statusOf()).version!;
  const { from } = await rollback(1);
  await eventually(
    'more to lose than was kept',
    180,
    async () => (await statusOf()).version!.age > 2 * age - from + 600,
  );
  next.cheat = CHEATS['does not train']!;
  await rollback(2);
  await eventually('marked versions', 30, async () =>
    (await statusOf()).versions?.some(({ roles }) => roles?.includes('withdrawn')),
  );
  expect(condition(await home.find(Model, 'digits'), 'WorkersReady').reason).toBe('WorkersPaused');
  await eventually('the end of the pause', 240, async () => (await statusOf()).workers?.pausedUntil === undefined);
  const { tasks } = (await peerOf('friend'))!;
  await eventually('more work', 90, async () => (await peerOf('friend'))!.tasks > tasks);
});

test('an adapter goes back too, and ends its epochs', async () => {
  await home.client.delete(Model, { namespace: 'default', name: 'digits' });
  await using hub = await MockHub.start({ 'birds/llama': modelFolder('llama') });
  const data = { 'rows.jsonl': `${jsonLines(TEXTS)}` };
  await home.apply(JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'rows' }, data }));
  const notesWith = (epochs: number) =>
    object('Model', 'notes', {
      task: 'generation',
      architecture: { pretrained: { hub: 'birds/llama', endpoint: hub.url, lora: { rank: 4 } } },
      data: { source: { configMap: { name: 'rows', key: 'rows.jsonl' } } },
      learning: { epochs, workers: { ...WORKERS, service: { type: 'NodePort' } } },
      shards: { replicas: 2 },
    });
  await home.apply(notesWith(1000));
  const script = join(import.meta.dirname, '../../tools/workers/lazy.ts');
  const lazy = spawn(process.execPath, [script, await invite('lazy', 'notes')], { cwd: home.folder, stdio: 'ignore' });
  onTestFinished(() => void lazy.kill());
  const { from } = await rollback(1, 'notes');
  await eventually('a later version to answer', 120, async () => (await statusOf('notes')).servedVersion!.age > from);
  await home.apply(notesWith(2));
  await eventually(
    'the end',
    120,
    async () => condition(await home.find(Model, 'notes'), 'Learning').reason === 'EpochsCompleted',
  );
  await home.done('pull', 'notes', '--out', join(home.folder, 'notes'));
});
