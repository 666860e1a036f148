/** An adapter gets a second file, is rolled back, and becomes the start of another. */
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findCondition } from '../../src/api/index.ts';
import { kubeconfigOf } from '../../src/client/cluster/find-kubeconfig.ts';
import { Model } from '../../src/operator/kinds.ts';
import { patient } from '../time-limits.ts';
import { jsonLines, modelFolder } from '../unit/ml/learning/lora/engines.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { condition, eventually, Home } from './cluster.ts';
import { adviceOf, lossSteps } from './losses.ts';

const PROGRAM = join(import.meta.dirname, '..', '..', 'src', 'cli', 'main.ts');
const timeout = patient(300_000);

let home: Home;
let hub: MockHub;

/** @throws if the command fails */
async function murmur(line: string): Promise<string> {
  const env = { ...home.env, KUBECONFIG: kubeconfigOf('murmuration', home.env), HF_ENDPOINT: hub.url };
  const run = promisify(execFile)(process.execPath, [PROGRAM, ...line.split(' ')], { cwd: home.folder, env, timeout });
  const { stdout, stderr } = await run;
  return stdout + stderr;
}
const beep = async (): Promise<Model> => (await home.find(Model, 'beep'))!;

beforeAll(async () => {
  hub = await MockHub.start({ 'birds/tiny': modelFolder('llama') });
  home = await Home.make();
  const rows = (count: number): string =>
    String(jsonLines(Array.from({ length: count }, (_, row) => ({ text: `the owl has ${row} eggs` }))));
  await writeFile(join(home.folder, 'first.jsonl'), rows(120));
  await writeFile(join(home.folder, 'second.jsonl'), rows(60));
  const fleet = { apiVersion: 'murmuration.dev/v1alpha1', kind: 'ValidatorFleet', metadata: { name: 'tern' } };
  await writeFile(join(home.folder, 'fleet.yaml'), JSON.stringify({ ...fleet, spec: { replicas: 1 } }));
  await home.done('up', '--cluster', 'embedded', '--manifest', join(home.folder, 'fleet.yaml'));
}, timeout);

afterAll(async () => {
  await home.remove();
  await hub[Symbol.asyncDispose]();
});

test('a smaller second file is trained without flags, and its version answers', { timeout }, async () => {
  await murmur('train first.jsonl --name beep --task generation --base birds/tiny --epochs 1 --schedule linear');
  const { version } = (await beep()).status!;
  expect(await murmur('train second.jsonl --name beep')).not.toContain('Nothing was trained');
  const { updates, servedVersion } = (await beep()).status!;
  expect(updates).toBeGreaterThan(version!.age + 20);
  expect(servedVersion?.age).toBeGreaterThan(version!.age);
});

test('a rollback leaves the Model ready and stopped', { timeout }, async () => {
  const training = (model: Model): unknown[] => [
    model.status?.updates,
    ...['Ready', 'Learning', 'Improving'].map((type) => {
      const { status, reason, lastTransitionTime } = findCondition(model, type)!;
      return [type, status, reason, lastTransitionTime];
    }),
  ];
  const before = await eventually('the Model to be ready', 60, async () => {
    const model = await beep();
    return condition(model, 'Ready').status === 'True' ? model : undefined;
  });
  await murmur('rollback beep');
  const after = await beep();
  expect(after.status?.servedVersion?.age).toBeLessThan(before.status!.servedVersion!.age);
  expect(training(after)).toEqual(training(before));
});

test('a pulled adapter is trained on from its folder, with another chat template', { timeout }, async () => {
  const template = '{% for m in messages %}{{ m.content + eos_token }}{% endfor %}';
  const rows = Array.from({ length: 30 }, (_, row) => ({ instruction: `owl ${row}`, output: 'eggs' }));
  await writeFile(join(home.folder, 'own.jinja'), template);
  await writeFile(join(home.folder, 'chats.jsonl'), jsonLines(rows));
  await murmur('pull beep --format peft');
  await murmur('train chats.jsonl --name hoot --task generation --adapter ./beep --chat-template own.jinja --epochs 1');
  expect((await home.find(Model, 'hoot'))?.status?.pretrained).toMatchObject({ adapter: { rank: 8 } });
  await murmur('pull hoot --format peft');
  expect(await readFile(join(home.folder, 'hoot/chat_template.jinja'), 'utf8')).toBe(template);
});

test('after the loss of its volumes, the advice sends that folder again', { timeout }, async () => {
  const { shell, hasReason, atRest, loseVolumes } = lossSteps(
    () => home,
    () => ({ HF_ENDPOINT: hub.url }),
  );
  await loseVolumes(['trainers-0', 'trainers-1']);
  const advice = adviceOf(await hasReason('hoot', 'Ready', 'VersionLost'), 'Ready');
  expect(advice).toMatch(/--adapter FOLDER$/);
  await shell(advice.replace('FOLDER', './beep'));
  await atRest('hoot');
});
