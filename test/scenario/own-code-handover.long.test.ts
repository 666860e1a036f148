/** No learner runs for a finished Model with code, so its successors get only what is handed over with the chunks. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Model, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { numpyPython } from '../code/python.ts';
import { spiralsAccuracy } from '../code/spirals.ts';
import { patient } from '../time-limits.ts';
import { eventually, Home } from './cluster.ts';
import { lossSteps, object } from './losses.ts';

let home: Home;
let python: string;
const { shell } = lossSteps(() => home);

const train = (...flags: readonly string[]) =>
  home.done('train', 'samples/code/numpy/train.py', '--name', 'spirals', '--python', python, ...flags);
const status = async () => (await home.find(Model, 'spirals'))!.status!;

async function pullLatest(name: string) {
  const folder = join(home.folder, name);
  await home.done('pull', 'spirals', '--version', 'latest', '--out', folder);
  const { certificate } = JSON.parse(await readFile(join(folder, 'murmuration.json'), 'utf8'));
  return { version: certificate?.version, accuracy: spiralsAccuracy(python, folder) };
}

describe('a finished Model with code, whose sleeping fleet is replaced', { timeout: patient(600_000) }, () => {
  let before: Awaited<ReturnType<typeof status>>;
  beforeAll(async () => {
    [home, python] = await Promise.all([Home.make(), numpyPython()]);
    await train();
    before = await status();
    const { spec } = (await home.find(ValidatorFleet, 'trainers'))!;
    await shell(`kubectl patch vf trainers --type merge -p '{"spec":{"sleep":{"afterSeconds":10}}}'`);
    await eventually(
      'the fleet to sleep',
      200,
      async () => (await home.find(ValidatorFleet, 'trainers'))?.status?.sleep?.phase === 'Asleep',
    );
    await home.apply(object('ValidatorFleet', 'heirs', spec));
    await shell('kubectl delete vf trainers --wait=false');
    await eventually('the old validators to leave', 300, async () => {
      const { items } = await home.client.list(ValidatorNode, { namespace: 'default' });
      return items.every(({ metadata }) => metadata.name.startsWith('heirs'));
    });
  }, patient(900_000));
  afterAll(() => home.remove());

  test('is pulled with its certificate', async () => {
    expect((await pullLatest('moved')).version).toBe(before.version!.cid);
  });

  test('has the same fault tolerance', async () => {
    await expect
      .poll(async () => (await status()).faultTolerance, { timeout: patient(30_000) })
      .toEqual(before.faultTolerance);
  });

  test('trains on from its weights', async () => {
    // With steps this small, fresh weights would learn nothing.
    await train('--rounds', '1', '--config', 'step-size=0.0001');
    const { version, accuracy } = await pullLatest('continued');
    expect(version).not.toBe(before.version!.cid);
    expect(accuracy).toBeGreaterThan(0.9);
  });
});
