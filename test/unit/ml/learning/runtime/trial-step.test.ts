import { describe, expect, it, onTestFinished } from 'vitest';
import { loadBackend } from '../../../../../src/ml/learning/runtime/tensorflow/backend.ts';
import { runTrialStep } from '../../../../../src/ml/learning/runtime/tensorflow/trial-step.ts';
import { wasm } from '../fleet.ts';

/** As native TensorFlow says it on a GPU without libdevice or ptxas. */
const JIT_FAILED = 'Invalid TF_Status: 2\nMessage: JIT compilation failed.';

/** Replaces a kernel of the wasm backend for one test: by another kernel, or by one that fails. */
async function breakKernel(name: string, replacement?: string): Promise<void> {
  const { core } = await wasm();
  const kernel = core.getKernel(name, 'wasm');
  const { kernelFunc } = kernel;
  onTestFinished(async () => {
    kernel.kernelFunc = kernelFunc;
    await wasm();
  });
  const failing = () => {
    throw new Error(JIT_FAILED);
  };
  kernel.kernelFunc = replacement === undefined ? failing : core.getKernel(replacement, 'wasm').kernelFunc;
}

describe('the training step that a backend must pass', () => {
  it('leaves no tensors behind', async () => {
    const { core } = await wasm();
    const before = core.memory().numTensors;
    runTrialStep(core);
    expect(core.memory().numTensors).toBe(before);
  });

  it.each(['Exp', 'Log', 'Sqrt'])('refuses a demanded backend that cannot run %s, with the cause', async (kernel) => {
    await breakKernel(kernel);
    await expect(loadBackend('wasm', () => undefined)).rejects.toMatchObject({
      name: 'BackendUnavailableError',
      message: expect.stringMatching(/wasm: it loads, but a training step fails: .*JIT compilation failed\. Use an/),
    });
  });

  it('refuses a backend that computes wrong numbers', async () => {
    await breakKernel('Log', 'Exp');
    await expect(loadBackend('wasm', () => undefined)).rejects.toThrow(/loss and weights are .* instead of/);
  });

  it('lets the next backend train if none was demanded, and logs the cause', async () => {
    await breakKernel('Exp');
    const warnings: unknown[] = [];
    const { name } = await loadBackend(undefined, (level, _, fields) => level === 'warn' && warnings.push(fields));
    expect(name).toBe('cpu');
    expect(warnings).toContainEqual({ backend: 'wasm', why: expect.stringContaining('JIT compilation failed') });
  });
});
