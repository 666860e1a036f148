import { errorMessage } from '../../../lib/base/index.ts';
import { uninterrupted } from '../../../lib/threads/index.ts';
import type { DeviceTensor, Executor, Graph, LoadOptions, Session } from '../graph.ts';
import { loadAddon } from '../onnxruntime/addon.ts';
import { weightBytes as bytesOnCpu, onnxModelOf } from '../onnxruntime/onnx-model.ts';
import { type Context, openContext } from './context.ts';
import { deviceModelOf } from './device-model.ts';
import { DeviceWeights } from './device-weights.ts';
import { findVulkanDevice, type VulkanDevice } from './vulkan.ts';

/** While a matrix is uploaded, main memory has it three times: as it was read, in onnxruntime, and in the staging buffer. */
const UPLOAD_COPIES = 3;

export interface WebGpuOptions {
  /** Accepts a device that computes on the CPU. It is much slower than onnxruntime, and serves only for tests. */
  readonly allowsSoftware?: boolean;
  /** After this, the process cannot use the device again. */
  readonly onLost?: (error: Error) => void;
  readonly findDevice?: () => Promise<VulkanDevice>;
}

/**
 * Loads onnxruntime's WebGPU provider, on Vulkan. The name of the executor is `webgpu`, or `webgpu-software`.
 * @throws Error with the cause and the fix, if no device can compute
 */
export async function loadWebGpu(options: WebGpuOptions = {}): Promise<Executor> {
  const { allowsSoftware = false, onLost = () => {}, findDevice = findVulkanDevice } = options;
  const device = await findDevice();
  const { name } = device;
  if (device.isSoftware && !allowsSoftware) {
    throw new Error(
      `Vulkan offers ${name}, which is no GPU. If the machine has a GPU too, set VK_DRIVER_FILES to the manifest of its driver.`,
    );
  }
  const context = await openContext(loadAddon(), name, onLost).catch((cause: unknown) => {
    throw new Error(`WebGPU cannot compute on ${name} (${errorMessage(cause)}). Update the driver.`, { cause });
  });
  const weights = new DeviceWeights(context, device);
  return {
    name: device.isSoftware ? 'webgpu-software' : 'webgpu',
    device: {
      name,
      upload: (tensor) => context.wrap(context.upload(context.unwrap(tensor))),
      memory: { totalBytes: weights.freeBytes, freeBytes: () => weights.freeBytes, weightBytes },
    },
    weightBytes: device.hasOwnMemory ? uploadBytes : weightBytes,
    load: (graph, given) => loadSession(context, weights, graph, given),
  };
}

/** Without `isGenerating`, as in `loadSession`. */
const weightBytes: Executor['weightBytes'] = (graph, { quantize }) => bytesOnCpu(graph, { quantize });

const uploadBytes: Executor['weightBytes'] = (graph, options) =>
  UPLOAD_COPIES *
  graph.nodes.reduce((most, node) => Math.max(most, weightBytes({ ...graph, nodes: [node] }, options)), 0);

async function loadSession(
  context: Context,
  weights: DeviceWeights,
  graph: Graph,
  options: LoadOptions,
): Promise<Session> {
  // The products that are fastest for generating on a CPU have no shaders.
  const { model, matrices, cpuNodes } = deviceModelOf(await onnxModelOf(graph, { ...options, isGenerating: false }));
  const kept = (options.keptOutputs ?? []).flatMap((output) => graph.outputs.get(output) ?? []);
  const fixed = await weights.acquire(matrices);
  const native = await context.open(model, { kept, cpuNodes }).catch((error: unknown) => {
    weights.release(matrices);
    throw error;
  });
  const fetches = Object.fromEntries([...graph.outputs.values()].map((name) => [name, null]));
  const live = new Set<DeviceTensor>();
  return {
    run(feeds) {
      const tensors = { ...fixed };
      for (const { name } of graph.inputs) {
        const feed = feeds[name];
        if (feed === undefined) throw new TypeError(`the input ${name} is missing`);
        tensors[name] = context.unwrap(feed);
      }
      const results = context.call(() => native.run(tensors, fetches, {}));
      return Object.fromEntries(
        [...graph.outputs].flatMap(([output, name]) => {
          const result = results[name];
          if (result === undefined) return [];
          return [
            [
              output,
              result.location === 'cpu' ? { shape: result.dims, data: result.data } : context.wrap(result, live),
            ],
          ];
        }),
      );
    },
    dispose() {
      // A tensor must not outlive the session that has allocated it.
      for (const tensor of live) tensor.free();
      uninterrupted(() => native.dispose());
      weights.release(matrices);
    },
  };
}
