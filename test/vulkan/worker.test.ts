import { expect, it } from 'vitest';
import { startLender } from '../unit/worker/lender.ts';
import { adapterHost } from '../unit/worker/scripted-host.ts';

it('a worker trains through WebGPU', async () => {
  const { file, env, verdict } = await adapterHost();
  const lender = startLender([file, '--gpu'], { env });
  await lender.says('on webgpu-software.', 60);
  await lender.says('Contributed', 60);
  expect(await lender.stop()).toMatchObject({ code: 0 });
  expect(await verdict()).toBe('passed');
});

it('a worker with --gpu says that it has found none, and trains on the CPU', async () => {
  const { file, env } = await adapterHost();
  const lender = startLender([file, '--gpu'], { env: { ...env, MURMURATION_WEBGPU: undefined } });
  await lender.says('WebGPU is not available');
  await lender.says('Contributed');
  expect((await lender.stop()).err).toContain('on onnxruntime. The GPU is not used');
});
