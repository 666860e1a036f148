import type * as Core from '@tensorflow/tfjs-core';
import type { KernelBackend, KernelConfig, KernelFunc, Tensor4D, TensorInfo } from '@tensorflow/tfjs-core';
import { depthwiseGradient } from './depthwise-kernels.ts';
import type { Numbers, Sides, Sliding, WasmMemory } from './kernel-types.ts';

const BACKEND = 'wasm';
const MATMUL_KERNELS = ['BatchMatMul', '_FusedMatMul'] as const;

/**
 * Replaces kernels of tfjs-backend-wasm 4.22 that are slow, wrong or missing in training. Call it before the backend starts. Calling it
 * again changes nothing.
 * - matMul is up to 12 times slower with transposed arguments, which every gradient has. They are transposed before.
 * - The gradient of Conv2D by the filter is missing. It is computed with Conv2D.
 * - The gradient of Conv2D by the input is ten times slower than Conv2D. With stride 1 it is computed with Conv2D.
 * - Sum over all dimensions but the channels is four times slower than pooling. It is computed with pooling.
 * - Identity copies, and is called dozens of times in every step. Now the result shares the data, as in the cpu backend.
 * - UnsortedSegmentSum is missing, which is the gradient of an embedding.
 * - The gradients of depthwise convolutions are missing.
 * - The gradient of MaxPool ignores windows without a number above zero.
 */
export function patchWasmKernels(core: typeof Core): void {
  if (core.getKernel('Conv2DBackpropFilter', BACKEND) !== undefined) return;
  const add = (kernelName: string, kernelFunc: KernelFunc): void =>
    core.registerKernel({ kernelName, backendName: BACKEND, kernelFunc });
  const replace = (kernelName: string, by: (kernel: KernelConfig) => KernelFunc): void => {
    const kernel = core.getKernel(kernelName, BACKEND);
    core.unregisterKernel(kernelName, BACKEND);
    core.registerKernel({ ...kernel, kernelFunc: by(kernel) });
  };
  for (const kernelName of MATMUL_KERNELS) replace(kernelName, (kernel) => transposingFirst(core, kernel));
  add('Conv2DBackpropFilter', (args) => conv2dBackpropFilter(core, args));
  replace('Conv2DBackpropInput', (kernel) => (args) => conv2dBackpropInput(core, args) ?? kernel.kernelFunc(args));
  replace('Sum', (kernel) => (args) => sumOverPixels(core, args) ?? kernel.kernelFunc(args));
  replace('Identity', () => identity);
  add('UnsortedSegmentSum', unsortedSegmentSum);
  add('DepthwiseConv2dNativeBackpropInput', depthwiseGradient(core, 'input'));
  add('DepthwiseConv2dNativeBackpropFilter', depthwiseGradient(core, 'filter'));
  replace('MaxPoolGrad', () => (args) => maxPoolGrad(core, args));
}

type Windows = ReturnType<typeof Core.backend_util.computePool2DInfo>;

function transposingFirst(core: typeof Core, kernel: KernelConfig): KernelFunc {
  const transpose = core.getKernel('Transpose', BACKEND);
  return ({ inputs, backend, attrs }) => {
    const { a, b } = inputs as { a: TensorInfo; b: TensorInfo };
    const made: TensorInfo[] = [];
    const transposeOf = (x: TensorInfo): TensorInfo => {
      const rank = x.shape.length;
      const perm = [...Array(rank - 2).keys(), rank - 1, rank - 2];
      const transposed = transpose.kernelFunc({ inputs: { x }, backend, attrs: { perm } }) as TensorInfo;
      made.push(transposed);
      return transposed;
    };
    const output = kernel.kernelFunc({
      inputs: { ...inputs, a: attrs?.transposeA ? transposeOf(a) : a, b: attrs?.transposeB ? transposeOf(b) : b },
      backend,
      attrs: { ...attrs, transposeA: false, transposeB: false },
    });
    for (const transposed of made) (backend as KernelBackend).disposeData(transposed.dataId);
    return output;
  };
}

/**
 * The gradient by the filter is also a convolution, in which batch and channels are exchanged: x is convolved with dy, which is dilated
 * by the stride. NHWC only.
 */
const conv2dBackpropFilter = (core: typeof Core, { inputs, attrs }: Parameters<KernelFunc>[0]): TensorInfo => {
  const { x, dy } = inputs as unknown as { x: Tensor4D; dy: Tensor4D };
  const { strides, pad, dimRoundingMode, filterShape } = attrs as unknown as Sliding & { filterShape: Sides };
  const info = core.backend_util.computeConv2DInfo(x.shape, filterShape, strides, 1, pad, dimRoundingMode);
  const { padInfo, strideHeight, strideWidth, filterHeight, filterWidth, inChannels, outChannels } = info;
  const border: [[number, number], [number, number], [number, number], [number, number]] = [
    [0, 0],
    [padInfo.top, padInfo.bottom],
    [padInfo.left, padInfo.right],
    [0, 0],
  ];
  return core.tidy(() => {
    const images = core.transpose(x, [3, 1, 2, 0]);
    const filter = core.transpose(dy, [1, 2, 0, 3]);
    const places = core.conv2d(images, filter, 1, border, 'NHWC', [strideHeight, strideWidth]);
    // If the filter did not reach the end of the image, the result is larger than the filter.
    const own = core.slice(places, [0, 0, 0, 0], [inChannels, filterHeight, filterWidth, outChannels]);
    return core.transpose(own, [1, 2, 0, 3]);
  });
};

/** dx is dy convolved with the rotated filter, whose input and output channels are exchanged. Undefined if the stride is above 1. */
const conv2dBackpropInput = (
  core: typeof Core,
  { inputs, attrs }: Parameters<KernelFunc>[0],
): TensorInfo | undefined => {
  const { dy, filter } = inputs as unknown as { dy: Tensor4D; filter: Tensor4D };
  const { strides, pad, dimRoundingMode, inputShape } = attrs as unknown as Sliding & { inputShape: Sides };
  if ([strides].flat().some((stride) => stride !== 1)) return undefined;
  const info = core.backend_util.computeConv2DInfo(inputShape, filter.shape, strides, 1, pad, dimRoundingMode);
  const { filterHeight, filterWidth, padInfo } = info;
  const border = (size: number, before: number, after: number): [number, number] => [
    size - 1 - before,
    size - 1 - after,
  ];
  const rows = border(filterHeight, padInfo.top, padInfo.bottom);
  const columns = border(filterWidth, padInfo.left, padInfo.right);
  if ([...rows, ...columns].some((side) => side < 0)) return undefined; // more padding than the filter can reach
  return core.tidy(() => {
    const transposed = core.transpose(core.reverse(filter, [0, 1]), [0, 1, 3, 2]);
    return core.conv2d(dy, transposed, 1, [[0, 0], rows, columns, [0, 0]]);
  });
};

/** Returns the same data without copying them, which is possible because tensors never change. */
const identity: KernelFunc = ({ inputs, backend }) => {
  const { dataId, shape, dtype } = inputs.x as TensorInfo;
  (backend as KernelBackend).incRef(dataId);
  return { dataId, shape, dtype };
};

/**
 * Sums a batch of images over all dimensions but the channels, as for the gradient of a bias: the mean from pooling, times the number of
 * pixels. Undefined for other sums.
 */
const sumOverPixels = (core: typeof Core, { inputs, attrs }: Parameters<KernelFunc>[0]): TensorInfo | undefined => {
  const x = inputs.x as Tensor4D;
  const { axis, keepDims } = attrs as unknown as { axis: number | number[]; keepDims: boolean };
  if (x.shape.length !== 4 || x.dtype !== 'float32' || keepDims || x.size === 0) return undefined;
  const axes = core.util.parseAxisParam(axis, x.shape);
  if (axes.length !== 3 || axes.includes(3)) return undefined;
  const channels = x.shape[3];
  const places = x.size / channels;
  return core.tidy(() => {
    const mean = core.avgPool(core.reshape(x, [1, places, 1, channels]) as Tensor4D, [places, 1], 1, 'valid');
    return core.reshape(core.mul(mean, places), [channels]);
  });
};

/** Sums the rows of x that have the same id. Ids out of range are ignored, as in the cpu backend. */
const unsortedSegmentSum: KernelFunc = ({ inputs, backend, attrs }) => {
  const { x, segmentIds } = inputs as { x: TensorInfo; segmentIds: TensorInfo };
  const { numSegments } = attrs as unknown as { numSegments: number };
  const memory = backend as unknown as WasmMemory;
  const sums = memory.makeOutput([numSegments, ...x.shape.slice(1)], x.dtype);
  // Must come after makeOutput, which can grow the memory and so replace its buffer.
  const [into, values, ids] = [sums, x, segmentIds].map((tensor) => memory.typedArrayFromHeap(tensor));
  if (into === undefined || values === undefined || ids === undefined) return sums;
  const width = ids.length === 0 ? 0 : values.length / ids.length;
  into.fill(0);
  for (let row = 0; row < ids.length; row++) {
    const id = ids[row] as number;
    if (id < 0 || id >= numSegments) continue;
    for (let c = 0; c < width; c++) {
      into[id * width + c] = (into[id * width + c] as number) + (values[row * width + c] as number);
    }
  }
  return sums;
};

/** Adds the gradient of each window to its greatest number, the first one if there are several. NHWC only. */
const maxPoolGrad = (core: typeof Core, { inputs, backend, attrs }: Parameters<KernelFunc>[0]): TensorInfo => {
  const { dy, input } = inputs as { dy: TensorInfo; input: TensorInfo };
  const { filterSize, strides, pad, dimRoundingMode } = attrs as unknown as Sliding & {
    filterSize: number | [number, number];
  };
  const shape = input.shape as Sides;
  const info = core.backend_util.computePool2DInfo(shape, filterSize, strides, 1, pad, dimRoundingMode);
  const memory = backend as unknown as WasmMemory;
  const dx = memory.makeOutput(input.shape, 'float32');
  const [into, values, gradients] = [dx, input, dy].map((tensor) => memory.typedArrayFromHeap(tensor));
  if (into === undefined || values === undefined || gradients === undefined) return dx;
  into.fill(0);
  const { batchSize, outHeight, outWidth, outChannels } = info;
  const greatest = new Int32Array(outWidth * outChannels);
  for (let line = 0, at = 0; line < batchSize * outHeight; line++, at += greatest.length) {
    findArgMax(line, info, values, greatest);
    addAt(greatest, gradients.subarray(at, at + greatest.length), into);
  }
  return dx;
};

/**
 * Finds the index of the first greatest number of each window in a line of windows. It is a separate function because V8 does not keep
 * such deep loops optimized together with the outer ones, and has no branches because these could not be predicted.
 */
function findArgMax(line: number, info: Windows, values: Numbers, greatest: Int32Array): void {
  const { inHeight, inWidth, inChannels, outHeight, outWidth, filterHeight, filterWidth } = info;
  const { strideHeight, strideWidth, padInfo } = info;
  const image = Math.floor(line / outHeight) * inHeight;
  const top = (line % outHeight) * strideHeight - padInfo.top;
  const [firstRow, endRow] = [Math.max(0, top), Math.min(inHeight, top + filterHeight)];
  for (let x = 0, at = 0; x < outWidth; x++) {
    const corner = ((image + firstRow) * inWidth + Math.max(0, x * strideWidth - padInfo.left)) * inChannels;
    for (let channel = 0; channel < inChannels; channel++) greatest[at++] = corner + channel;
  }
  for (let row = firstRow; row < endRow; row++) {
    for (let column = 0; column < filterWidth; column++) {
      // For windows from `first` to before `end`, the column is inside the image, not in the padding.
      const left = padInfo.left - column;
      const first = Math.max(0, Math.ceil(left / strideWidth));
      const end = Math.min(outWidth, Math.floor((inWidth - 1 + left) / strideWidth) + 1);
      for (let x = first, at = first * inChannels; x < end; x++) {
        const place = ((image + row) * inWidth + x * strideWidth - left) * inChannels;
        for (let index = place; index < place + inChannels; index++, at++) {
          const best = greatest[at] as number;
          greatest[at] = best + (index - best) * Number((values[index] as number) > (values[best] as number));
        }
      }
    }
  }
}

function addAt(places: Int32Array, numbers: Numbers, into: Numbers): void {
  for (let i = 0; i < places.length; i++) {
    const place = places[i] as number;
    into[place] = (into[place] as number) + (numbers[i] as number);
  }
}
