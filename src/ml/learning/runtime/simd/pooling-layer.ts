import type { PlacedPooling } from './placement.ts';
import type { SimdLayer, Workspace } from './simd-layer.ts';
import { WindowIndex } from './window-index.ts';

/** Max pooling. */
export class SimdPooling implements SimdLayer {
  readonly #placement: PlacedPooling;
  readonly #space: Workspace;
  readonly #windowIndex: WindowIndex;

  constructor(place: PlacedPooling, space: Workspace) {
    const { pixel } = place.output;
    this.#placement = place;
    this.#space = space;
    this.#windowIndex = new WindowIndex(space.heap, place.windowIndex, place.window, {
      pixel,
      result: pixel,
      place: 0,
    });
  }

  forward(records: number): void {
    const { input, output } = this.#placement;
    const { heap, pixels } = this.#space;
    const lines = records * output.height;
    heap.fill(Number.NEGATIVE_INFINITY, output.at, output.at + lines * output.width * output.pixel);
    this.#windowIndex.run(pixels.max, { first: 0, count: lines }, { from: input.at, into: output.at }, output.pixel);
  }

  /** The gradient of an output goes to the first maximum in its window. */
  backward(records: number): void {
    const { input, output } = this.#placement;
    const { heap, pixels } = this.#space;
    const from = input.gradient ?? 0;
    const lines = { first: 0, count: records * output.height };
    heap.fill(0, from, from + records * input.height * input.width * input.pixel);
    const images = { from: input.at, into: output.at };
    this.#windowIndex.run(pixels.maxBackward, lines, images, output.pixel, { from, into: output.gradient });
  }
}
