import { availableParallelism } from 'node:os';
import { uninterrupted } from '../../../lib/threads/index.ts';
import type { Executor, Graph, Session } from '../graph.ts';
import { encodeOnnx } from '../onnx-protobuf.ts';
import { hostTensor, loadAddon, type NativeSession, type NativeTensor } from './addon.ts';
import { onnxModelOf, ROOT, weightBytes } from './onnx-model.ts';

/** Longer than the gaps between the products of a decoder, and short enough to leave a busy core to others. */
const SPIN_US = 500;

/**
 * Loads onnxruntime, an optional dependency.
 * @param threads for each operator. Default: one for each core that the container may use
 * @throws the error of `require` if it is not installed, or has no library for this machine
 */
export function loadOnnxRuntime(threads = availableParallelism()): Executor {
  const addon = loadAddon();
  return {
    name: 'onnxruntime',
    canPage: (headSize) => headSize % 8 === 0,
    weightBytes,
    async load(graph, options) {
      const model = encodeOnnx(await onnxModelOf(graph, options));
      const native = uninterrupted(() => new addon.binding.InferenceSession());
      const settings = {
        intraOpNumThreads: threads,
        logSeverityLevel: 4,
        // Shapes differ from call to call.
        enableMemPattern: false,
        extra: {
          session: {
            model_external_initializers_file_folder_path: ROOT,
            intra_op:
              options.isGenerating && !options.isTraining
                ? { allow_spinning: '1', spin_duration_us: `${SPIN_US}` }
                : { allow_spinning: '0' },
            force_spinning_stop: '1',
            // 8-bit weights are very slow unless they are packed.
            disable_prepacking: options.isPacked || (options.quantize !== undefined && !options.isTraining) ? '0' : '1',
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
        return [name, hostTensor(feed.shape, feed.data)];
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
