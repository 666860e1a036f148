import type { KeyObject } from 'node:crypto';
import type { OnnxNode, OnnxTensor, OnnxValue } from './onnx-protobuf.ts';
import type { StoredTensor } from './stored-tensor.ts';

/** An input, a weight or the result of an operator, while a graph is being built. */
export interface Value {
  readonly name: string;
  readonly rank: number;
}

/** Operators of ONNX opset 23. All arithmetic is in float32. */
export interface Graph {
  /** In topological order, and only those that the outputs need. */
  readonly nodes: readonly OnnxNode[];
  readonly inputs: readonly OnnxValue[];
  readonly constants: readonly OnnxTensor[];
  /** By the name of their value. They stay in their files until an executor loads the graph. */
  readonly weights: ReadonlyMap<string, StoredTensor>;
  /** Names of values, by the name of the output. */
  readonly outputs: ReadonlyMap<string, string>;
  /** The results of Gemm that multiply by the transpose of what the forward pass has multiplied by. */
  readonly backwardProducts?: ReadonlySet<string>;
}

/** Row-major values. Inputs are float32 or int32, and outputs float32. Only the pool of paged attention may be float16. */
export interface Tensor<Data = Float32Array> {
  readonly shape: readonly number[];
  readonly data: Data;
}

/** With `int4`, the matrices that suffer most from rounding keep 8 bits. */
export type Quantization = 'int8' | 'int4';

export interface LoadOptions {
  /** Folder for weights that have to be converted. Sessions that use the same folder share their memory, also across threads. */
  readonly cache: string;
  /** The key for the checksums of converted weights. All who use the folder need the same. */
  readonly cacheKey?: KeyObject | undefined;
  /** Multiplies by quantized copies of the stored matrices. A graph with gradients needs `isTraining`. */
  readonly quantize?: Quantization | undefined;
  /** Quantized matrices are not packed, so that both passes and all sessions read the same memory. */
  readonly isTraining?: boolean;
  /** Lets onnxruntime pack the matrices. That is faster for few rows, but other sessions cannot share their memory. */
  readonly isPacked?: boolean;
  /**
   * For the steps of a decoder, which have many short operators: onnxruntime's threads spin between them. `quantize` then takes a faster
   * form. Encoders keep theirs, since their results are stored, and compared between releases.
   */
  readonly isGenerating?: boolean;
  /** Makes TensorFlow.js read the weights again, even if another session has them in memory. */
  readonly isUnshared?: boolean;
  /** Outputs that stay on the executor's device, each as a DeviceTensor. */
  readonly keptOutputs?: readonly string[];
}

/** A loaded graph. */
export interface Session {
  /** Computes all outputs, and blocks the thread meanwhile. Feeds that the graph does not use are ignored. */
  run(
    feeds: Readonly<Record<string, Tensor<Float32Array | Float16Array | Int32Array>>>,
  ): Readonly<Record<string, Tensor>>;
  dispose(): void;
}

/** A tensor in the memory of a device. Sessions of its executor read it there, while `data` copies it to main memory. */
export interface DeviceTensor extends Tensor {
  /** A copy of the first `length` entries along an axis. */
  prefix(axis: number, length: number): DeviceTensor;
  /** Must be called, since the garbage collector does not see this memory. Further calls do nothing. */
  free(): void;
}

export const isOnDevice = (tensor: Tensor | undefined): tensor is DeviceTensor =>
  tensor !== undefined && 'prefix' in tensor;

/** Where an executor computes, if feeds have to be copied there. */
export interface Device {
  /** For people, such as `NVIDIA L4`. */
  readonly name: string;
  upload(tensor: Tensor): DeviceTensor;
  /** Absent if its size is unknown. */
  readonly memory?: {
    /** For weights and caches. */
    readonly totalBytes: number;
    /** What the weights of this executor's sessions leave. */
    freeBytes(): number;
    /** The most that the weights of a graph take. */
    weightBytes(graph: Graph, options: Pick<LoadOptions, 'quantize'>): number;
  };
}

/** Runs graphs. */
export interface Executor {
  /** `onnxruntime`, `webgpu`, `webgpu-software`, or the backend of TensorFlow.js. */
  readonly name: string;
  readonly device?: Device;
  /**
   * Whether it gives the same bits on every processor. If a number overflows, all outputs are NaN. Results may still depend on padding,
   * and on inputs that `Math` computed.
   */
  readonly isExact?: boolean;
  /** Whether it has GraphBuilder.pagedAttention for heads of this size. */
  readonly canPage?: (headSize: number) => boolean;
  /** Bytes of main memory that the weights of a graph take once it is loaded. */
  weightBytes(graph: Graph, options: Pick<LoadOptions, 'quantize' | 'isGenerating'>): number;
  /** @throws ExecutorLimitError, VolumeFullError */
  load(graph: Graph, options: LoadOptions): Promise<Session>;
}

/** This executor cannot run a graph, but another one could. The message says what to do. */
export class ExecutorLimitError extends Error {
  override readonly name = 'ExecutorLimitError';
  readonly limit: 'memory' | 'quantize' | 'device';

  constructor(limit: ExecutorLimitError['limit'], message: string) {
    super(message);
    this.limit = limit;
  }
}
