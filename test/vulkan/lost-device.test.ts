import { pino } from 'pino';
import { expect, it, onTestFinished, vi } from 'vitest';
import { systemClock } from '../../src/lib/base/index.ts';
import { PretrainedCache } from '../../src/ml/inference/pretrained/cache.ts';
import { reportedBackend } from '../../src/ml/learning/index.ts';
import { scratchFolder } from '../unit/ml/graph/executors.ts';
import { tinyFolder } from '../unit/ml/pretrained/recorded-encoders.ts';
import { faultyDriver } from './faulty-driver.ts';

const scratch = scratchFolder();

it('names a lost device, and then gives the same answer on the CPU', async () => {
  const driver = faultyDriver(scratch);
  vi.stubEnv('VK_DRIVER_FILES', driver.manifest);
  const cache = new PretrainedCache({ clock: systemClock, log: pino({ level: 'silent' }) });
  onTestFinished(() => cache.close());
  const predictor = cache.predictor({
    base: { cid: 'llama', folder: tinyFolder('llama'), cache: scratch },
    output: 'text',
  });
  const answer = async (): Promise<string> => {
    const pieces: string[] = [];
    const request = { prompt: { text: 'The' }, sampling: { temperature: 0, seed: 0, maxTokens: 3 } };
    const last = await predictor.generate(request, ({ text }) => pieces.push(text), {});
    return pieces.join('') + last.text;
  };
  const before = await answer();
  expect(before).not.toBe('');
  expect(reportedBackend(undefined)).toBe('webgpu-software');

  driver.fail('lost');
  await expect(answer()).rejects.toThrow(/The GPU \(llvmpipe.* was lost.*delete the pod/);
  await expect.poll(answer).toBe(before);
  expect(reportedBackend('tensorflow-gpu')).toBe('webgpu-lost');
});
