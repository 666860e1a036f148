import type { TensorInfo } from '@tensorflow/tfjs-core';

/** The functions of the wasm backend that kernels use. */
export interface WasmMemory {
  makeOutput(shape: number[], dtype: string): TensorInfo;
  typedArrayFromHeap(tensor: TensorInfo): Numbers;
}
export type Numbers = Float32Array | Int32Array;

/** How a window slides over an image, in the arguments of kernels. */
export interface Sliding {
  readonly strides: number | [number, number];
  readonly pad: 'valid' | 'same' | number;
  readonly dimRoundingMode?: 'floor' | 'round' | 'ceil';
}
export type Sides = [number, number, number, number];
