/** Changes of own code, as docs/guides/own-code.md describes them. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { numpyPython } from '../../code/python.ts';
import { Home } from '../cluster.ts';

/** Each round halves the distance to the goal. The argument `worse` adds 3 to the loss. */
const SCRIPT = `
import sys
import numpy as np
import murmuration

def evaluate(weights):
    return {"loss": float(weights["distance"][0]) + (3 if sys.argv[1:] == ["worse"] else 0)}

first = {"distance": np.ones(1, np.float32)}
murmuration.serve(first, lambda weights, round: {"distance": weights["distance"] / 2}, evaluate, rounds=2)
`;

let home: Home;
let script: string;
beforeAll(async () => {
  home = await Home.make();
  script = join(home.folder, 'mine', 'train.py');
  await mkdir(join(script, '..'));
  await writeFile(script, SCRIPT);
  await home.done('train', script, '--python', await numpyPython());
});
afterAll(() => home.remove());

const pulled = async (folder: string): Promise<string> =>
  (await home.done('pull', 'mine', '--out', join(home.folder, folder))).out;

test('the gate holds back the version of worse code, until it is promoted as advised', async () => {
  const { code, err } = await home.murmur('train', script, '--', 'worse');
  expect(err).toMatch(/round 2\/2.*Version 10 is held back\. Its loss is 3\.06.*still downloads version 5\./s);
  expect(code).toBe(1);
  expect(await pulled('held')).toContain('version 5 (certified after round 2)');

  const [, promote = ''] = /murmur (promote mine \d+)/.exec(err) ?? [];
  expect((await home.done(...promote.split(' '))).out).not.toContain('held back');
  expect(await pulled('promoted')).toContain('version 10 (certified after round 2)');
});

test('a rollback returns to the version of the earlier code', async () => {
  await home.done('rollback', 'mine');
  expect(await pulled('back')).toContain('version 5 ');
});

test('the gate does not overrule the metric of --best, and earlier versions keep no loss of another meaning', async () => {
  await writeFile(script, SCRIPT.replace('{"loss":', '{"near": -float(weights["distance"][0]), "loss":'));
  const { out, err } = await home.done('train', script, '--best', 'max:near', '--', 'worse');
  expect(out + err).toContain('loses its gate');
  await home.done('promote', 'mine');
  const [, number = ''] = /version (\d+)/.exec(await pulled('near')) ?? [];
  expect(Number(number)).toBeGreaterThan(10);

  await home.done('train', script, '--best', 'min:loss', '--');
  const lossOf = async (...version: string[]): Promise<number | undefined> => {
    const folder = join(home.folder, `loss-${version.length}`);
    await home.done('pull', 'mine', '--out', folder, ...version);
    return JSON.parse(await readFile(join(folder, 'murmuration.json'), 'utf8')).version.validationLoss;
  };
  expect([await lossOf('--version', number), await lossOf()]).toEqual([undefined, expect.any(Number)]);
});
