import { expect, it } from 'vitest';
import type { Finding } from '../../src/cli/doctor/finding.ts';
import { run } from '../../src/cli/run.ts';
import { fakeIo } from '../unit/cli/fake-io.ts';
import { vulkanEnv } from '../unit/ml/graph/vulkan.ts';

it('murmur check-gpu measures a software device, and does not take it for a GPU', async () => {
  const io = fakeIo({ env: { ...process.env, ...(await vulkanEnv()) } });
  expect(await run(['check-gpu', '-o', 'json'], io)).toBe(1);
  const findings: readonly Finding[] = JSON.parse(io.written.out()).findings;
  expect(findings, io.written.out()).toMatchObject([
    { level: 'error', message: expect.stringMatching(/llvmpipe.*is no GPU/) },
    ...['float32', 'int8', 'int4', 'LoRA'].map((workload) => ({ level: 'ok', measured: { workload } })),
    { level: 'error', message: expect.stringContaining('tensorflow-gpu cannot be used') },
  ]);
});
