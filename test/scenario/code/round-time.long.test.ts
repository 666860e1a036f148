import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';

const MAIN = join(import.meta.dirname, '../../../bench/main.ts');

// The benchmark fails unless the validators get Flower's weights. It reads the memory from /proc.
test.runIf(process.platform === 'linux')('each of three collectors sends four thirds of the weights', async () => {
  const flags = ['--millions', '3', '--members', '3', '--peers', 'flower', '--rounds', '5'];
  const { stdout } = await promisify(execFile)(process.execPath, [MAIN, 'code-rounds', ...flags]);
  expect(stdout).toMatch(/\| 3 M +\| 3 +\| [\d.]+ s +\| [\d.]+ s .*\| 1[5-7] MB +\| \d+ MB/);
});
