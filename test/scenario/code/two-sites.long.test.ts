/** `murmur train` with its defaults, at two sites that have no class in common. */
import { execFileSync } from 'node:child_process';
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { numpyPython } from '../../code/python.ts';
import { Home } from '../cluster.ts';

let home: Home;
beforeAll(async () => {
  home = await Home.make();
  await home.done('up', '--no-manifest');
});
afterAll(() => home.remove());

test.each([
  ['a process dies and begins its schedule again', 'killed'],
  ['the sites have 9,000 and 1,000 rows', 'unequal'],
  ['a site reports no rows', 'idle'],
])('the run ends with the weights of FedAvg if %s', async (_, name) => {
  const python = await numpyPython();
  const script = join(home.folder, name, 'train.py');
  const pulled = join(home.folder, `pulled-${name}`);
  await cp(join(import.meta.dirname, 'two_sites.py'), script);
  await home.done('train', script, '--python', python, '--', name, join(home.folder, 'has-died'));
  await home.done('pull', name, '--out', pulled);
  const distance = execFileSync(python, [script, name, '--compare', join(pulled, 'model.safetensors')]);
  expect(Number.parseFloat(String(distance))).toBeLessThan(1e-6);
});
