import { errorMessage } from '../../../lib/base/index.ts';
import { atThreadEnd, uninterrupted } from '../../../lib/threads/index.ts';
import type { DeviceTensor } from '../graph.ts';
import { ExecutorLimitError, type Tensor } from '../graph.ts';
import { encodeOnnx, type OnnxModel, type OnnxValue } from '../onnx-protobuf.ts';
import { type Addon, hostTensor, type NativeSession, type NativeTensor } from '../onnxruntime/addon.ts';
import { ROOT } from '../onnxruntime/onnx-model.ts';

/** How WebGPU refuses a tensor that exceeds the limits of a buffer. */
const TOO_LARGE = /exceeds the max|larger than the max|too many storage buffers/i;
/** A buffer that has got no memory is "invalid". onnxruntime keeps it for later runs, which then fail too. */
const OUT_OF_MEMORY = /out.?of.?(device.|host.)?memory|invalid (command)?buffer/i;

type Operator = (...inputs: readonly NativeTensor[]) => NativeTensor;

export interface Placement {
  /** Outputs that stay on the device. */
  readonly kept: readonly string[];
  /** Names of nodes that the CPU computes. */
  readonly cpuNodes?: readonly string[];
}

/** The sessions and tensors of one thread on the device. */
export interface Context {
  open(model: OnnxModel, placement: Placement): Promise<NativeSession>;
  /** Makes a call of the addon. @throws ExecutorLimitError if the device is full or lost */
  call<T>(native: () => T): T;
  upload(tensor: NativeTensor): NativeTensor;
  free(native: NativeTensor): void;
  /** @param live has the tensor until it is freed */
  wrap(native: NativeTensor, live?: Set<DeviceTensor>): DeviceTensor;
  /** A feed as the addon takes it, without a copy. */
  unwrap(tensor: Tensor<Float32Array | Float16Array | Int32Array>): NativeTensor;
}

/** @param name that of the device, for messages @throws the addon's error if the device cannot compute */
export async function openContext(addon: Addon, name: string, onLost: (error: Error) => void): Promise<Context> {
  // The addon cannot copy to or from the device, except by running a model.
  // It would only log a failed copy of an input. So the node runs on the CPU, and its output is copied.
  const uploading = { kept: ['y'], cpuNodes: ['y'] };
  const uploadFloats = await operatorOf(addon, 'Identity', ['float32'], uploading);
  const uploadBytes = await operatorOf(addon, 'Identity', ['uint8'], uploading);
  const download = await operatorOf(addon, 'Identity', ['float32']);
  const slice = await operatorOf(addon, 'Slice', ['float32', 'int32', 'int32', 'int32'], { kept: ['y'] });
  const negate = await operatorOf(addon, 'Neg', ['float32']);
  const probe = (): void => {
    const { data } = uninterrupted(() => negate(hostTensor([1], Float32Array.of(1))));
    if (data[0] !== -1) throw new Error('its results are wrong');
  };
  probe();

  let lost: ExecutorLimitError | undefined;
  function lose(cause: unknown, what: string, fix: string): Error {
    lost = new ExecutorLimitError(
      'device',
      `The GPU (${name}) ${what}, so transformers go on with the CPU. ${fix}, then delete the pod.`,
    );
    lost.cause = cause;
    onLost(lost);
    return lost;
  }

  function explained(error: unknown): unknown {
    const why = errorMessage(error);
    if (TOO_LARGE.test(why))
      return new ExecutorLimitError(
        'memory',
        `A tensor exceeds the buffers of the GPU (${name}). Use quantize, or shorter texts.`,
      );
    if (OUT_OF_MEMORY.test(why))
      return lose(error, 'has run out of memory', 'Use quantize, shorter texts or a larger GPU');
    try {
      // Drivers describe a loss in many ways, so a trial decides.
      probe();
      return error;
    } catch {
      return lose(error, 'was lost', 'Check the node');
    }
  }

  function call<T>(native: () => T): T {
    if (lost !== undefined) throw lost;
    try {
      return uninterrupted(native);
    } catch (error) {
      throw explained(error);
    }
  }

  // The addon has no finalizer for tensors, and the device outlives the thread.
  const allocated = new Set<NativeTensor>();
  atThreadEnd(() => {
    for (const native of allocated) native.dispose?.();
  });
  const free = (native: NativeTensor): void =>
    uninterrupted(() => {
      if (allocated.delete(native)) native.dispose?.();
    });

  const natives = new WeakMap<object, NativeTensor>();
  const int = (value: number): NativeTensor => hostTensor([1], Int32Array.of(value));
  function wrap(native: NativeTensor, live = new Set<DeviceTensor>()): DeviceTensor {
    const tensor: DeviceTensor = {
      shape: native.dims,
      get data() {
        return call(() => download(native)).data as Float32Array;
      },
      prefix: (axis, length) =>
        wrap(
          call(() => slice(native, int(0), int(length), int(axis))),
          live,
        ),
      free() {
        if (live.delete(tensor)) free(native);
      },
    };
    natives.set(tensor, native);
    allocated.add(native);
    live.add(tensor);
    return tensor;
  }

  return {
    open: (model, placement) => open(addon, model, placement).catch((error) => Promise.reject(explained(error))),
    call,
    upload(tensor) {
      const upload = tensor.type === 'uint8' ? uploadBytes : uploadFloats;
      return call(() => {
        const copy = upload(tensor);
        allocated.add(copy);
        // A session holds its last input and output until it runs again.
        upload({ ...tensor, dims: [1], data: tensor.data.slice(0, 1) }).dispose?.();
        return copy;
      });
    },
    free,
    wrap,
    unwrap: (tensor) => natives.get(tensor) ?? hostTensor(tensor.shape, tensor.data),
  };
}

async function open(addon: Addon, model: OnnxModel, { kept, cpuNodes = [] }: Placement): Promise<NativeSession> {
  const { buffer, byteOffset, byteLength } = encodeOnnx(model);
  const settings = {
    executionProviders: [{ name: 'webgpu', ...(cpuNodes.length > 0 && { forceCpuNodeNames: cpuNodes }) }],
    ...(kept.length > 0 && { preferredOutputLocation: Object.fromEntries(kept.map((name) => [name, 'gpu-buffer'])) }),
    intraOpNumThreads: 1,
    logSeverityLevel: 4,
    enableMemPattern: false,
    enableCpuMemArena: false,
    extra: { session: { model_external_initializers_file_folder_path: ROOT } },
  };
  const native = uninterrupted(() => new addon.binding.InferenceSession());
  await uninterrupted(() => native.loadModel(buffer, byteOffset, byteLength, settings));
  return native;
}

/** A session with one node, whose result `y` has the type of its first input. */
async function operatorOf(
  addon: Addon,
  op: string,
  types: readonly [OnnxValue['type'], ...OnnxValue['type'][]],
  placement: Placement = { kept: [] },
): Promise<Operator> {
  const inputs = types.map((type, at) => ({ name: `x${at}`, type }));
  const nodes = [{ op, inputs: inputs.map(({ name }) => name), outputs: ['y'], attributes: {} }];
  const graph = { name: op, nodes, initializers: [], inputs, outputs: [{ name: 'y', type: types[0] }] };
  const model = { irVersion: 10, opset: 23, producer: { name: 'murmuration', version: '' }, metadata: {}, graph };
  const session = await open(addon, model, placement);
  return (...tensors) =>
    session.run(Object.fromEntries(tensors.map((x, at) => [`x${at}`, x])), { y: null }, {}).y as NativeTensor;
}
