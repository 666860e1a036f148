import { expect, it, vi } from 'vitest';
import { inferenceExecutors } from '../../../../src/ml/inference/pretrained/executors.ts';
import { chooseExecutor } from '../../../../src/ml/learning/compute.ts';

it('uses packages that were installed after it gave up waiting for them', async () => {
  const choose = vi.fn(chooseExecutor).mockRejectedValueOnce(new Error('Run make up again.'));
  const executors = inferenceExecutors(undefined, () => undefined, choose);
  await expect(executors(false)).rejects.toThrow('Run make up again.');
  expect((await executors(false)).name).toBe('onnxruntime');
});
