/** Own code without common rounds, at two honest sites that refuse each other. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Pod } from '../../../src/lib/kube/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { numpyPython } from '../../code/python.ts';
import { condition, eventually, Home } from '../cluster.ts';

/** Logistic regression on 900 and 100 rows, of which 80 % and 20 % are positive. */
const UNEQUAL = `
import numpy as np, murmuration
site = murmuration.settings().index
random, rows = np.random.default_rng(site), (900, 100)[site]
y = (random.random(rows) < (0.8, 0.2)[site]) * 1.0
x = np.c_[random.normal(y, 1), np.ones(rows)]

def train(weights, round):
    w = weights["w"]
    return murmuration.Trained({"w": w - 0.5 * x.T @ (1 / (1 + np.exp(-x @ w)) - y) / rows}, rows=rows)

def evaluate(weights):
    return {"loss": float(np.mean(np.logaddexp(0, (1 - 2 * y) * (x @ weights["w"]))))}

murmuration.serve({"w": np.zeros(2)}, train, evaluate, rounds=15)
`;

/** Each site has its own optimum. From round 7 on, the second has a high learning rate, as when a restart begins its schedule again. */
const RESTARTED = `
import numpy as np, murmuration
site = murmuration.settings().index
optimum = np.array([1.0, (1, -1)[site]])

def train(weights, round):
    rate = 0.9 if site == 1 and round >= 7 else 0.1
    return {"w": weights["w"] + rate * (optimum - weights["w"])}

def evaluate(weights):
    return {"loss": float(np.sum((weights["w"] - optimum) ** 2))}

murmuration.serve({"w": np.zeros(2)}, train, evaluate, rounds=20)
`;

let home: Home;
beforeAll(async () => {
  home = await Home.make();
  await home.done('up', '--no-manifest');
});
afterAll(() => home.remove());

async function train(name: string, source: string, ...flags: readonly string[]) {
  const script = join(home.folder, name, 'train.py');
  await mkdir(join(script, '..'), { recursive: true });
  await writeFile(script, source);
  return home.murmur('train', script, '--python', await numpyPython(), ...flags);
}

test('train and status say that the large site has refused the small one', async () => {
  const { code, out, err } = await train('unequal', UNEQUAL, '--no-common-rounds');
  const refused = /trainers-\d has refused the weights of trainers-\d \d+ of 15 times/;
  expect(code, err).toBe(0);
  expect(out).toMatch(refused);
  expect((await home.murmur('status')).out).toMatch(refused);
});

test('a run whose last version is rejected ends, says why, and frees its pods', async () => {
  const { code, err } = await train('restarted', RESTARTED, '--no-common-rounds');
  expect(err).toMatch(
    /run of restarted has ended.* trainers-\d has rejected \d+ versions? of trainers-\d.*commonRounds/s,
  );
  expect(code).toBe(1);
  expect((await home.done('versions', 'restarted')).out).toContain('to pull');
  expect(condition(await home.find(Model, 'restarted'), 'Learning').reason).toBe('VersionsRejected');
  await eventually('only the pods of the validators to be left', 60, async () => {
    const { items } = await home.client.list(Pod, { namespace: 'default' });
    return items.length === 2;
  });
});

test('a new Model with common rounds, as advised, certifies the result of the same code', async () => {
  const { code, out, err } = await train('common', RESTARTED);
  expect(code, err).toBe(0);
  expect(out).not.toContain('has refused');
});
