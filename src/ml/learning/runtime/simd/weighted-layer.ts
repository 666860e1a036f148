import { type Matrix, ROWS } from '../../../simd/index.ts';
import { type PlacedWeighted, padded } from './placement.ts';
import type { SimdLayer, UpdateWeights, Workspace } from './simd-layer.ts';
import { type Lines, WindowIndex } from './window-index.ts';

/** Output rows of images, as rows of a matrix. */
interface Part extends Lines {
  /** Offset of the first row in the whole output, in floats. */
  readonly at: number;
  readonly rows: number;
}

function squares(heap: Float32Array, at: number, count: number): number {
  let sum = 0;
  for (let i = at; i < at + count; i++) sum += (heap[i] as number) * (heap[i] as number);
  return sum;
}

/** A convolution or dense layer, computed as the product of the patches (im2col) and the kernel. */
export class SimdWeighted implements SimdLayer {
  readonly #placement: PlacedWeighted;
  readonly #space: Workspace;
  /** Set if the patches must be gathered. */
  readonly #windowIndex: WindowIndex | undefined;

  constructor(place: PlacedWeighted, space: Workspace) {
    const { input, height, window, windowIndex, isPatch } = place;
    this.#placement = place;
    this.#space = space;
    const strides = { pixel: input.pixel, result: height, place: input.channels };
    this.#windowIndex = isPatch ? undefined : new WindowIndex(space.heap, windowIndex, window, strides);
  }

  forward(records: number): void {
    const { heap, multiplyAdd, relu } = this.#space;
    const { output, kernel, bias, inputs, width, isRectified } = this.#placement;
    this.#eachPart(records, (part) => {
      const rows = padded(part.rows, ROWS);
      const [at, end] = [output.at + part.at, output.at + part.at + rows * width];
      heap.copyWithin(at, bias, bias + width);
      // Broadcasts the bias by doubling the filled range.
      for (let next = at + width; next < end; next += next - at)
        heap.copyWithin(next, at, Math.min(next, at + end - next));
      const size = { rows, inner: inputs, columns: width };
      multiplyAdd({ at, row: width }, this.#patches(part), { at: kernel, row: width }, size);
      if (isRectified) relu.forward([at], end - at);
    });
  }

  backward(records: number): void {
    const { relu } = this.#space;
    const { input, output, width, isRectified } = this.#placement;
    const count = records * output.height * output.width * width;
    if (isRectified) relu.backward([output.at, output.gradient], count);
    if (input.gradient !== undefined) this.#inputGradient(records, input.gradient);
  }

  update(records: number, update: UpdateWeights): void {
    const { multiplyAdd, ones } = this.#space;
    const { output, kernel, bias, hasBias, inputs, width, block } = this.#placement;
    for (let start = 0; start < inputs; start += block) {
      const rows = Math.min(block, padded(inputs - start, ROWS));
      update('kernel', kernel + start * width, rows * width, (into) =>
        this.#eachPart(records, (part) => {
          const patches = this.#patches(part);
          multiplyAdd(
            { at: into, row: width },
            { at: patches.at + start, column: patches.row },
            { at: output.gradient + part.at, row: width },
            { rows, inner: part.rows, columns: width },
          );
        }),
      );
    }
    if (!hasBias) return;
    // The bias gradient is the sum of all rows, computed as a product with ones. A row stride of 0 stores the equal result rows
    // once.
    update('bias', bias, width, (into) =>
      this.#eachPart(records, (part) => {
        const gradient = { at: output.gradient + part.at, row: width };
        const size = { rows: ROWS, inner: part.rows, columns: width };
        multiplyAdd({ at: into, row: 0 }, { at: ones, column: 0 }, gradient, size);
      }),
    );
  }

  /** Adds the squared norm of each record's gradient of kernel and bias, after `backward`. */
  addSquaredNorms(norms: Float64Array): void {
    const { heap } = this.#space;
    const { output, hasBias, inputs, width } = this.#placement;
    if (output.height * output.width > 1) {
      for (const [record, norm] of norms.entries()) norms[record] = norm + this.#squaredNormOfConvolution(record);
      return;
    }
    // The gradient of a dense layer is an outer product, whose norm is the product of two norms (Goodfellow 2015).
    this.#eachPart(norms.length, (part) => {
      const patches = this.#patches(part);
      for (let row = 0; row < part.rows; row++) {
        const ofInput = squares(heap, patches.at + row * patches.row, inputs) + Number(hasBias);
        const ofOutput = squares(heap, output.gradient + part.at + row * width, output.channels);
        norms[part.first + row] = (norms[part.first + row] as number) + ofInput * ofOutput;
      }
    });
  }

  /** Multiplies the gradient of each record by its factor, between `backward` and `update`. */
  scaleGradients(factors: Float64Array): void {
    const { heap } = this.#space;
    const { input, output, width } = this.#placement;
    const [ins, outs] = [input.height * input.width * input.pixel, output.height * output.width * width];
    for (const [record, factor] of factors.entries()) {
      const from = output.gradient + record * outs;
      if (factor > 0) for (let i = from; i < from + outs; i++) heap[i] = (heap[i] as number) * factor;
      else {
        // Zero times infinity would be NaN.
        heap.fill(0, from, from + outs);
        heap.fill(0, input.at + record * ins, input.at + (record + 1) * ins);
      }
    }
  }

  #squaredNormOfConvolution(record: number): number {
    const { heap, multiplyAdd, ones, block } = this.#space;
    const { output, hasBias, inputs, width } = this.#placement;
    /** Of the product of a matrix and the record's output gradient. */
    const squaredNorm = (rows: number, matrixOf: (part: Part) => { at: number; column: number }): number => {
      heap.fill(0, block, block + padded(rows, ROWS) * width);
      const add = (part: Part): void => {
        const size = { rows: padded(rows, ROWS), inner: part.rows, columns: width };
        multiplyAdd({ at: block, row: width }, matrixOf(part), { at: output.gradient + part.at, row: width }, size);
      };
      this.#eachPart(record + 1, add, record);
      let sum = 0;
      for (let row = 0; row < rows; row++) sum += squares(heap, block + row * width, output.channels);
      return sum;
    };
    const ofKernel = squaredNorm(inputs, (part) => {
      const { at, row } = this.#patches(part);
      return { at, column: row };
    });
    return ofKernel + (hasBias ? squaredNorm(1, () => ({ at: ones, column: 0 })) : 0);
  }

  /** Computes the input gradient: the output gradient times the transposed kernel. */
  #inputGradient(records: number, gradient: number): void {
    const { heap, multiplyAdd, pixels, block: transposed, patches } = this.#space;
    const { input, output, kernel, height, width, block } = this.#placement;
    const record = input.height * input.width * input.pixel;
    heap.fill(0, gradient, gradient + padded(records, ROWS) * record);
    for (let start = 0; start < height; start += block) {
      const size = Math.min(block, height - start);
      this.#transpose(kernel + start * width, size);
      this.#eachPart(records, (part) => {
        const rows = padded(part.rows, ROWS);
        if (this.#windowIndex !== undefined) heap.fill(0, patches, patches + rows * height);
        multiplyAdd(
          this.#windowIndex === undefined ? { at: gradient + start, row: record } : { at: patches, row: height },
          { at: output.gradient + part.at, row: width },
          { at: transposed, row: size },
          { rows, inner: output.channels, columns: size },
        );
        this.#windowIndex?.run(pixels.accumulate, part, { from: gradient, into: patches }, input.channels);
      });
    }
  }

  /** Transposes rows of the kernel into the scratch block. */
  #transpose(kernel: number, rows: number): void {
    const { heap, block } = this.#space;
    const { output, width } = this.#placement;
    for (let row = 0; row < rows; row++) {
      const from = kernel + row * width;
      const into = block + row;
      for (let i = 0; i < output.channels; i++) heap[into + i * rows] = heap[from + i] as number;
    }
  }

  /** Iterates over the output of the records from `start` to `records`, in parts that fit the scratch space. */
  #eachPart(records: number, use: (part: Part) => void, start = 0): void {
    const { output, lines, width } = this.#placement;
    const all = records * output.height;
    for (let first = start * output.height; first < all; first += lines) {
      const count = Math.min(lines, all - first);
      use({ first, count, at: first * output.width * width, rows: count * output.width });
    }
  }

  /** The input patches of this part, one matrix row for each output pixel. */
  #patches(part: Part): Matrix {
    const { input, height } = this.#placement;
    if (this.#windowIndex === undefined) return { at: input.at, row: input.height * input.width * input.pixel };
    const { heap, pixels, patches } = this.#space;
    // Zero padding.
    heap.fill(0, patches, patches + part.rows * height);
    this.#windowIndex.run(pixels.copy, part, { from: input.at, into: patches }, input.channels);
    return { at: patches, row: height };
  }
}
