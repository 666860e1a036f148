import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const MAIN = join(import.meta.dirname, '../../../bench/learning/main.ts');

it('compares one trainer with real validators, also beside a slow one, and prints the tables', async () => {
  const flags = '--only processes --runs mnist/mlp/iid --nodes 2 --updates 10 --flower none'.split(' ');
  const { stdout } = await promisify(execFile)(process.execPath, [MAIN, ...flags]);
  const numbersOf = (title: string): number[] => {
    const line = stdout.split('\n').find((one) => one.startsWith(`| ${title}`)) ?? '';
    return line.split('|').slice(2, -1).map(Number);
  };
  const [batches, alone, , fleet, , megabytes] = numbersOf('MNIST, MLP');
  expect(batches).toBe(200);
  expect(alone).toBeGreaterThan(0.8);
  expect(fleet).toBeGreaterThan(0.8);
  expect(megabytes).toBeGreaterThan(0);
  expect(numbersOf('fleet, one is slow').at(-1)).toBeGreaterThan(0.8);
});
