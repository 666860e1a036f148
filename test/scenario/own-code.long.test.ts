/** Runs the commands of docs/tutorials/own-code.md. */
import { readFileSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { LABELS } from '../../src/api/index.ts';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { numpyPython } from '../code/python.ts';
import { spiralsAccuracy } from '../code/spirals.ts';
import { condition, eventually, Home } from './cluster.ts';

const tutorial = readFileSync('docs/tutorials/own-code.md', 'utf8');
const left = (tutorial.match(/(?<=^ +\$ \.\/murmur ).*/gm) ?? []).map((line) => line.split(' '));

let home: Home;
let python: string;
beforeAll(async () => {
  [home, python] = await Promise.all([Home.make(), numpyPython()]);
});
afterAll(() => home.remove());

/** @param more words that keep the effects of the command within the test's folder */
const next = (...more: readonly string[]) => home.done(...left.shift()!, ...more);

const noTrainingPods = () =>
  eventually('the end of all training pods', 60, async () => {
    const { items } = await home.client.list(Pod, { namespace: 'default' });
    return items.every(({ metadata }) => metadata.labels?.[LABELS.trainingModel] === undefined);
  });

test('a script trains on two validators, its pulled weights are good, and no training pod is left', async () => {
  const { out, err } = await next('--python', python);
  expect(err).toMatch(/Nothing is isolated.*round 15\/15 .*certified by 2 of 2/s);
  expect(out).toContain('murmur pull spirals');
  expect(condition(await home.find(Model, 'spirals'), 'Learning').reason).toBe('RoundsCompleted');

  const folder = join(home.folder, 'spirals');
  await next('--out', folder);
  expect(spiralsAccuracy(python, folder)).toBeGreaterThan(0.9);
  await noTrainingPods();
});

test('more rounds continue the run', async () => {
  // The Model keeps the Python of the first run.
  expect((await next()).err).toContain('round 20/20');
  expect((await next()).out).toMatch(/^2\d .*murmur pull spirals/ms);
  expect(left).toEqual([]);
});

test('a script that crashes shows its traceback, and leaves neither a Model nor a pod', async () => {
  const script = join(home.folder, 'broken', 'train.py');
  await mkdir(join(script, '..'));
  await writeFile(script, 'rows = []\nprint(sum(rows) / len(rows))\n');
  const { code, err } = await home.murmur('train', script, '--python', python);
  expect(err).toMatch(/CodeFailed.*Traceback.*train\.py", line 2.*ZeroDivisionError/s);
  expect(code).toBe(1);
  await eventually('the removal of the Model', 60, async () => (await home.find(Model, 'broken')) === undefined);
  await noTrainingPods();
});
