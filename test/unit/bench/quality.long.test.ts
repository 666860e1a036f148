import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

const MAIN = join(import.meta.dirname, '../../../bench/quality/defaults.ts');

it('measures the served version of spambase beside the weights in training', async () => {
  const flags = ['--runs', '1', '--exchanges', '120', '--no-reference'];
  const { stdout } = await promisify(execFile)(process.execPath, [MAIN, ...flags]);
  const [, served = 0, last = 0, highest = 0] = (/^\| mean.*/m.exec(stdout)?.[0] ?? '').split('|').slice(1).map(Number);
  expect(served).toBeGreaterThan(0.9);
  expect(highest).toBeGreaterThanOrEqual(last);
});
