import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';
import { type Executor, exactExecutor, loadOnnxRuntime, tensorFlowExecutor } from '../../../src/graph/index.ts';
import { loadBackend } from '../../../src/learning/runtime/tensorflow/backend.ts';
import type { BackendName } from '../../../src/learning/types.ts';
import { wasm } from '../learning/fleet.ts';

/** Set in the images with native TensorFlow, where these tests run on that backend only. */
const native = process.env.MURMURATION_TEST_BACKEND as BackendName | undefined;

async function onTensorFlow(): Promise<Executor> {
  const { core, name } = await (native === undefined ? wasm() : loadBackend(native, () => undefined));
  return tensorFlowExecutor(core, name);
}

export const onExact = async (): Promise<Executor> => exactExecutor((await wasm()).core)!;

/** For `describe.each`: every executor that a model must work on. */
export const EXECUTORS: readonly (readonly [name: string, load: () => Promise<Executor>])[] =
  native === undefined
    ? [
        ['onnxruntime', async () => loadOnnxRuntime(1)],
        ['wasm', onTensorFlow],
      ]
    : [[native, onTensorFlow]];

/** A folder that is removed after the tests of the file or suite. */
export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'graph-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
