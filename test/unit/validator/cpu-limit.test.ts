import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readCpuLimit } from '../../../src/validator/cpu-limit.ts';

const v1 = (quota: number) => ({ 'cpu/cpu.cfs_quota_us': `${quota}\n`, 'cpu/cpu.cfs_period_us': '100000\n' });

it.each([
  [0.25, { 'cpu.max': '25000 100000\n' }],
  [1.5, v1(150_000)],
  [Number.POSITIVE_INFINITY, { 'cpu.max': 'max 100000\n' }],
  [Number.POSITIVE_INFINITY, v1(-1)],
  [Number.POSITIVE_INFINITY, {}],
])('reads a limit of %d cores from %j', async (cores, files) => {
  const cgroup = await mkdtemp(path.join(tmpdir(), 'cgroup-'));
  onTestFinished(() => rm(cgroup, { recursive: true }));
  await mkdir(path.join(cgroup, 'cpu'));
  for (const [name, text] of Object.entries<string>(files)) await writeFile(path.join(cgroup, name), text);
  expect(readCpuLimit(cgroup)).toBe(cores);
});
