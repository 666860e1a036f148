import type { Graph, LoadOptions, Tensor } from './graph.ts';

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
