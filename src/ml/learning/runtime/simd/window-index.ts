import { PAIR, type PixelKernel, type Positions } from './pixels.ts';
import type { Window } from './window.ts';

/** A range of output rows, numbered across all images of a batch. */
export interface Lines {
  readonly first: number;
  readonly count: number;
}

/** Strides, in floats. */
export interface Strides {
  /** Between input pixels. */
  readonly pixel: number;
  /** Between output pixels. */
  readonly result: number;
  /** Between positions in the window of one output pixel. */
  readonly place: number;
}

/** Maximum size of an index table, in 32-bit words. */
export const windowIndexSize = ({ outputShape, height, width }: Window): number =>
  PAIR * outputShape.height * outputShape.width * height * width;

/** An index table for the pixel kernels (im2col, col2im and pooling): the input pixels in the window of each output pixel. */
export class WindowIndex {
  readonly #window: Window;
  readonly #strides: Strides;
  readonly #at: number;
  /** Number of pairs before each output row. */
  readonly #before: number[] = [0];

  /** @param at where the table is written */
  constructor(heap: Float32Array, at: number, window: Window, strides: Strides) {
    const { inputShape, outputShape, height, width, strideY, strideX, padTop, padLeft } = window;
    this.#window = window;
    this.#strides = strides;
    this.#at = at;
    const table = new Int32Array(heap.buffer, at * heap.BYTES_PER_ELEMENT, windowIndexSize(window));
    const { BYTES_PER_ELEMENT: bytes } = heap;
    let size = 0;
    /** The end of the run of pixels that was added last. */
    let [endFrom, endInto] = [-1, -1];
    for (let result = 0; result < outputShape.height * outputShape.width; result++) {
      const [above, before] = [
        Math.floor(result / outputShape.width) * strideY - padTop,
        (result % outputShape.width) * strideX - padLeft,
      ];
      for (let place = 0; place < height * width; place++) {
        const [y, x] = [above + Math.floor(place / width), before + (place % width)];
        if (y < 0 || y >= inputShape.height || x < 0 || x >= inputShape.width) continue;
        const from = (y * inputShape.width + x) * strides.pixel;
        const into = result * strides.result + place * strides.place;
        if (from === endFrom && into === endInto) table[size - 1] = (table[size - 1] as number) + 1;
        else {
          table.set([from * bytes, into * bytes, 1], size);
          size += PAIR;
        }
        [endFrom, endInto] = [from + inputShape.channels, into + inputShape.channels];
      }
      endFrom = -1;
      if ((result + 1) % outputShape.width === 0) this.#before.push(size / PAIR);
    }
  }

  /**
   * Runs a kernel on each input pixel in the windows of these output rows.
   * @param images positions of the first input image and of the first of these output rows
   * @param gradients the same positions in their gradients
   */
  run(kernel: PixelKernel, { first, count }: Lines, images: Positions, channels: number, gradients = images): void {
    const { inputShape, outputShape } = this.#window;
    const { pixel, result } = this.#strides;
    const end = first + count;
    for (let line = first; line < end; ) {
      const above = Math.floor(line / outputShape.height) * outputShape.height;
      const stop = Math.min(above + outputShape.height, end);
      const from = (above / outputShape.height) * inputShape.height * inputShape.width * pixel;
      const into = (above - first) * outputShape.width * result;
      const shifted = (output: Positions): Positions => ({ from: output.from + from, into: output.into + into });
      const [before, after] = [this.#before[line - above] as number, this.#before[stop - above] as number];
      kernel({ at: this.#at + PAIR * before, count: after - before }, shifted(images), channels, shifted(gradients));
      line = stop;
    }
  }
}
