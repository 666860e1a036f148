import type * as Core from '@tensorflow/tfjs-core';
import type { KernelFunc, TensorInfo } from '@tensorflow/tfjs-core';
import type { Numbers, Sides, Sliding, WasmMemory } from './kernel-types.ts';

type Convolution = ReturnType<typeof Core.backend_util.computeConv2DInfo>;

/** The gradient of a depthwise convolution by its input or by its filter, for the wasm backend. NHWC without dilation only. */
export const depthwiseGradient =
  (core: typeof Core, by: 'input' | 'filter'): KernelFunc =>
  ({ inputs, backend, attrs }) => {
    const { x, filter, dy } = inputs as Partial<Record<string, TensorInfo>>;
    const given = attrs as unknown as Sliding & { inputShape?: Sides; filterShape?: Sides };
    const [image, window] = [x?.shape ?? given.inputShape, filter?.shape ?? given.filterShape] as [Sides, Sides];
    const info = core.backend_util.computeConv2DInfo(
      image,
      window,
      given.strides,
      1,
      given.pad,
      given.dimRoundingMode,
      true,
    );
    const memory = backend as unknown as WasmMemory;
    const result = memory.makeOutput(by === 'input' ? image : window, 'float32');
    // Must come after makeOutput, which can grow the memory and so replace its buffer.
    const [into, other, gradients] = [result, x ?? filter, dy].map((tensor) =>
      memory.typedArrayFromHeap(tensor as TensorInfo),
    ) as [Numbers, Numbers, Numbers];
    into.fill(0);
    const { inChannels, outChannels } = info;
    const multiplier = outChannels / inChannels;
    const toInput = (pixel: number, tap: number, output: number): void => {
      for (let channel = 0, c = 0; channel < inChannels; channel++) {
        let sum = into[pixel + channel] as number;
        for (let m = 0; m < multiplier; m++, c++) sum += (other[tap + c] as number) * (gradients[output + c] as number);
        into[pixel + channel] = sum;
      }
    };
    const toFilter = (pixel: number, tap: number, output: number): void => {
      for (let channel = 0, c = 0; channel < inChannels; channel++) {
        const value = other[pixel + channel] as number;
        for (let m = 0; m < multiplier; m++, c++) {
          into[tap + c] = (into[tap + c] as number) + value * (gradients[output + c] as number);
        }
      }
    };
    for (let line = 0; line < info.batchSize * info.outHeight; line++) {
      eachProduct(line, info, by === 'input' ? toInput : toFilter);
    }
    return result;
  };

/** For a line of outputs: visits the first channels of each input pixel, tap of the filter and output pixel that belong together. */
function eachProduct(
  line: number,
  info: Convolution,
  visit: (pixel: number, tap: number, output: number) => void,
): void {
  const { inHeight, inWidth, inChannels, outHeight, outWidth, outChannels, filterHeight, filterWidth, padInfo } = info;
  const image = Math.floor(line / outHeight) * inHeight;
  const top = (line % outHeight) * info.strideHeight - padInfo.top;
  for (let x = 0; x < outWidth; x++) {
    const left = x * info.strideWidth - padInfo.left;
    for (let row = Math.max(0, -top); row < Math.min(filterHeight, inHeight - top); row++) {
      for (let column = Math.max(0, -left); column < Math.min(filterWidth, inWidth - left); column++) {
        const pixel = (image + top + row) * inWidth + left + column;
        visit(pixel * inChannels, (row * filterWidth + column) * outChannels, (line * outWidth + x) * outChannels);
      }
    }
  }
}
