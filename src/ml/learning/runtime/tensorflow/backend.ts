import { createRequire } from 'node:module';
import path from 'node:path';
import util from 'node:util';
import { setFlagsFromString } from 'node:v8';
import type * as Core from '@tensorflow/tfjs-core';
import type * as Layers from '@tensorflow/tfjs-layers';
import { errorMessage } from '../../../../lib/base/index.ts';
import { BackendUnavailableError } from '../../errors.ts';
import type { BackendName, LearnerLog } from '../../types.ts';
import { runTrialStep } from './trial-step.ts';
import { patchWasmKernels } from './wasm-kernels.ts';

/** TensorFlow.js and the backend in use. There is one for each process or worker. */
export interface Backend {
  readonly name: BackendName;
  readonly core: typeof Core;
  readonly layers: typeof Layers;
}

/** From the fastest to the most portable. The first two are optional packages, which only some images have. */
const PREFERENCE: readonly BackendName[] = ['tensorflow-gpu', 'tensorflow', 'wasm', 'cpu'];

/**
 * V8 13 has a special bytecode for `object[key]` inside `for (key in object)`. It makes V8 discard and repeat the optimization of such
 * loops, which TensorFlow.js runs in every step. That takes up to a fifth of all CPU time. This flag disables the bytecode for scripts
 * that are loaded afterwards.
 */
const COMPILED_ONCE = '--no-enable-enumerated-keyed-access-bytecode';

/**
 * Loads the best backend that can train, or exactly `wanted`. A backend counts only after it has run a training step.
 * @throws BackendUnavailableError if the wanted one cannot train, or none can
 */
export async function loadBackend(wanted: BackendName | undefined, log: LearnerLog): Promise<Backend> {
  if (process.versions.v8.startsWith('13.')) setFlagsFromString(COMPILED_ONCE);
  const core = await import('@tensorflow/tfjs-core');
  // Disables the checks of every tensor, and the advertisement for tfjs-node on stderr.
  core.enableProdMode();
  const causes: string[] = [];
  for (const name of wanted === undefined ? PREFERENCE : [wanted]) {
    try {
      const found = await LOADERS[name](core);
      const layers = await import('@tensorflow/tfjs-layers');
      checkTraining(core);
      log('debug', 'backend loaded', { backend: found });
      if (name === 'tensorflow-gpu' && found !== name) log('info', 'TensorFlow finds no GPU, so it trains on the CPU');
      return { name: found, core, layers };
    } catch (error) {
      const why = errorMessage(error).split('\n')[0] ?? '';
      causes.push(`${name}: ${why}`);
      // A package that is installed should load. Most images do not have the first two.
      const isInstalled = (error as { code?: unknown }).code !== 'ERR_MODULE_NOT_FOUND';
      log(isInstalled ? 'warn' : 'debug', 'backend not available', { backend: name, why });
    }
  }
  throw new BackendUnavailableError(
    wanted === undefined
      ? `No TensorFlow.js backend can be used (${causes.join('; ')}). Install the package again.`
      : `Backend ${causes.join('; ')}. Use an image in which this backend works, or unset MURMURATION_BACKEND.`,
  );
}

function checkTraining(core: typeof Core): void {
  try {
    runTrialStep(core);
  } catch (error) {
    // Native TensorFlow has the cause in the second line.
    const why = errorMessage(error).replaceAll('\n', ' ').replace(/\.$/, '');
    throw new Error(`it loads, but a training step fails: ${why}`, { cause: error });
  }
}

const LOADERS: Readonly<Record<BackendName, (core: typeof Core) => Promise<BackendName>>> = {
  'tensorflow-gpu': (core) => loadNative('@tensorflow/tfjs-node-gpu', core),
  tensorflow: (core) => loadNative('@tensorflow/tfjs-node', core),
  wasm: async (core) => {
    const wasm = await import('@tensorflow/tfjs-backend-wasm');
    const entry = createRequire(import.meta.url).resolve('@tensorflow/tfjs-backend-wasm');
    // It throws if the backend has been started before.
    if (!('wasm' in core.engine().registry)) wasm.setWasmPaths(`${path.dirname(entry)}/`);
    patchWasmKernels(core);
    await choose(core, 'wasm');
    return 'wasm';
  },
  cpu: async (core) => {
    await import('@tensorflow/tfjs-backend-cpu');
    await choose(core, 'cpu');
    return 'cpu';
  },
};

/**
 * Runs a function with the backend `cpu` instead of `wasm`. It is slower, but frees the memory of its tensors: that of `wasm` never
 * shrinks.
 */
export async function outsideWasm<T>({ name, core }: Backend, act: () => Promise<T>): Promise<T> {
  if (name !== 'wasm') return act();
  await LOADERS.cpu(core);
  try {
    return await act();
  } finally {
    await choose(core, name);
  }
}

/** Runs a function with the backend `wasm`, which exact arithmetic needs. Nothing else may compute in this thread meanwhile. */
export async function insideWasm<T>(backend: Backend, act: (wasm: Backend) => T | Promise<T>): Promise<T> {
  if (backend.name === 'wasm') return act(backend);
  const { core } = backend;
  const before = core.getBackend();
  await LOADERS.wasm(core);
  try {
    return await act({ ...backend, name: 'wasm' });
  } finally {
    await choose(core, before);
  }
}

async function loadNative(packageName: string, core: typeof Core): Promise<BackendName> {
  restoreRemovedUtil();
  await import(packageName);
  await choose(core, 'tensorflow');
  // The GPU package uses the CPU if it finds no GPU. The name of the backend shows it.
  const { isUsingGpuDevice } = core.backend() as { isUsingGpuDevice?: boolean };
  return isUsingGpuDevice === true ? 'tensorflow-gpu' : 'tensorflow';
}

async function choose(core: typeof Core, name: string): Promise<void> {
  if (!(await core.setBackend(name))) throw new Error(`tfjs could not start backend ${name}`);
  await core.ready();
}

/** tfjs-node 4.22 calls two functions that Node 23 removed. */
function restoreRemovedUtil(): void {
  const legacy = util as unknown as Record<string, unknown>;
  legacy.isNullOrUndefined ??= (value: unknown) => value === null || value === undefined;
  legacy.isArray ??= Array.isArray;
}
