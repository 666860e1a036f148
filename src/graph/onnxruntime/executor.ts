import { createRequire } from 'node:module';
import { availableParallelism } from 'node:os';
import { uninterrupted } from '../../threads/index.ts';
import type { Executor, Graph, Session } from '../graph.ts';
import { onnxModelOf, ROOT, weightBytes } from './onnx-model.ts';

interface NativeTensor {
  readonly type: 'float32' | 'int32';
  readonly dims: readonly number[];
  readonly data: Float32Array | Int32Array;
  readonly location: 'cpu';
}

interface NativeSession {
  loadModel(model: ArrayBufferLike, offset: number, length: number, options: object): Promise<void>;
  run(
    feeds: Record<string, NativeTensor>,
    fetches: Record<string, null>,
    options: object,
  ): Record<string, { readonly dims: readonly number[]; readonly data: Float32Array }>;
  dispose(): void;
}

/** The addon of onnxruntime-node. Its public API wraps the same blocking call in a promise, which synchronous training cannot use. */
interface Addon {
  readonly binding: { readonly InferenceSession: new () => NativeSession };
  initOrt(): void;
}

/** Longer than the gaps between the products of a decoder, and short enough to leave a busy core to others. */
const SPIN_US = 500;

/**
 * Loads onnxruntime, an optional dependency.
 * @param threads for each operator. Default: one for each core that the container may use
 * @throws the error of `require` if it is not installed, or has no library for this machine
 */
export function loadOnnxRuntime(threads = availableParallelism()): Executor {
  // The library reads this when it is loaded. For a worker, startWorker has set it.
  process.env.ORT_DISABLE_TELEMETRY = '1';
  const addon = uninterrupted(() => createRequire(import.meta.url)('onnxruntime-node/dist/binding.js') as Addon);
  uninterrupted(addon.initOrt);
  return {
    name: 'onnxruntime',
    canPage: (headSize) => headSize % 8 === 0,
    weightBytes,
    async load(graph, options) {
      const model = await onnxModelOf(graph, options);
      const native = uninterrupted(() => new addon.binding.InferenceSession());
      const settings = {
        intraOpNumThreads: threads,
        logSeverityLevel: 4,
        // Shapes differ from call to call.
        enableMemPattern: false,
        extra: {
          session: {
            model_external_initializers_file_folder_path: ROOT,
            intra_op: options.isGenerating
              ? { allow_spinning: '1', spin_duration_us: `${SPIN_US}` }
              : { allow_spinning: '0' },
            force_spinning_stop: '1',
            // 8-bit weights are very slow unless they are packed.
            disable_prepacking: options.isPacked || options.quantize !== undefined ? '0' : '1',
          },
        },
      };
      await uninterrupted(() => native.loadModel(model.buffer, model.byteOffset, model.byteLength, settings));
      return sessionOf(native, graph);
    },
  };
}

function sessionOf(native: NativeSession, { inputs, outputs }: Graph): Session {
  const fetches = Object.fromEntries([...outputs.values()].map((name) => [name, null]));
  return {
    run(feeds) {
      const tensors = inputs.map(({ name }): [string, NativeTensor] => {
        const feed = feeds[name];
        if (feed === undefined) throw new TypeError(`the input ${name} is missing`);
        const { shape: dims, data } = feed;
        return [name, { type: data instanceof Int32Array ? 'int32' : 'float32', dims, data, location: 'cpu' }];
      });
      const results = uninterrupted(() => native.run(Object.fromEntries(tensors), fetches, {}));
      return Object.fromEntries(
        [...outputs].flatMap(([output, name]) => {
          const result = results[name];
          return result === undefined ? [] : [[output, { shape: result.dims, data: result.data }]];
        }),
      );
    },
    dispose: () => uninterrupted(() => native.dispose()),
  };
}
