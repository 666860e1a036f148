/** Own code at two sites, of which one is slow. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Model } from '../../../src/operator/kinds.ts';
import { numpyPython } from '../../code/python.ts';
import { Home } from '../cluster.ts';

/** Each site pulls its own row of the weights to 1, and both pull the last row to their index. */
const SCRIPT = `
import time, numpy as np, murmuration

def train(weights, round):
    site, w = murmuration.settings().index, weights["w"].copy()
    time.sleep(1.6 if site == 0 else 0.2)
    w[site], w[2] = 1, site
    return murmuration.Trained({"w": w}, rows=100)

def evaluate(weights):
    return float(np.abs(1 - weights["w"][murmuration.settings().index]).mean())

murmuration.serve({"w": np.zeros((3, 64))}, train, evaluate, rounds=15)
`;

let home: Home;
beforeAll(async () => {
  home = await Home.make();
  await mkdir(join(home.folder, 'pull'));
  await writeFile(join(home.folder, 'pull', 'train.py'), SCRIPT);
});
afterAll(() => home.remove());

const train = async (...flags: readonly string[]) =>
  home.done('train', join(home.folder, 'pull', 'train.py'), '--python', await numpyPython(), ...flags);

test('train names the slow site and the flag', async () => {
  expect((await train('--rounds', '3')).out).toMatch(/Each round has waited for trainers-\d.*With --asynchronous/);
});

test.each(['32', '8'])('with that flag and %s bits, its rows count without a wait', async (bits) => {
  const [name, folder] = [`late-${bits}`, join(home.folder, bits)];
  const { out } = await train('--name', name, '--asynchronous', '--bits', bits);
  expect(out).not.toContain('has waited');
  const { members = [] } = (await home.find(Model, name))?.status?.commonRounds ?? {};
  expect(members.map(({ rounds }) => rounds)).toEqual([15, 15]);
  expect(Math.max(...members.map(({ late = 0 }) => late))).toBeGreaterThan(7);

  await home.done('pull', name, '--out', folder);
  const file = await readFile(join(folder, 'model.safetensors'));
  const rows = [3, 2, 1].map((fromEnd) => file.readFloatLE(file.length - 4 * 64 * fromEnd));
  for (const [at, wanted] of [1, 1, 0.5].entries()) expect(Math.abs(rows[at]! - wanted)).toBeLessThan(0.1);
});
