import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll } from 'vitest';
import {
  type Executor,
  exactExecutor,
  loadOnnxRuntime,
  loadWebGpu,
  tensorFlowExecutor,
} from '../../../../src/ml/graph/index.ts';
import { loadBackend } from '../../../../src/ml/learning/runtime/tensorflow/backend.ts';
import type { BackendName } from '../../../../src/ml/learning/types.ts';
import { wasm } from '../learning/fleet.ts';

/** Set in the images with native TensorFlow and in the project `vulkan`, where these tests run on that backend only. */
const native = process.env.MURMURATION_TEST_BACKEND as BackendName | 'webgpu' | undefined;

async function onTensorFlow(backend?: BackendName): Promise<Executor> {
  const { core, name } = await (backend === undefined ? wasm() : loadBackend(backend, () => undefined));
  return tensorFlowExecutor(core, name);
}

let webGpu: Promise<Executor> | undefined;
export const onWebGpu = (): Promise<Executor> => (webGpu ??= loadWebGpu({ allowsSoftware: true }));

export const onExact = async (): Promise<Executor> => exactExecutor((await wasm()).core)!;

/** For `describe.each`: every executor that a model must work on. */
export const EXECUTORS: readonly (readonly [name: string, load: () => Promise<Executor>])[] =
  native === undefined
    ? [
        ['onnxruntime', async () => loadOnnxRuntime(1)],
        ['wasm', () => onTensorFlow()],
      ]
    : [[native, native === 'webgpu' ? onWebGpu : () => onTensorFlow(native)]];

/** A folder that is removed after the tests of the file or suite. */
export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'graph-'));
  afterAll(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}
