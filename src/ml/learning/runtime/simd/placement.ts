import { COLUMNS, ROWS } from '../../../simd/index.ts';
import type { Layer, PoolingLayer, WeightedLayer } from './layers.ts';
import { MAX_SCALARS } from './optimizer.ts';
import type { Shape } from './window.ts';
import { windowIndexSize } from './window-index.ts';

/** Rows of a dense layer's kernel that are transposed, or whose gradients are stored, at once. */
const BLOCK = 64;
/** Floats of patches that are gathered at once, unless four output rows need more. They fit into the processor's cache. */
const PATCHES = 65_536;
/** Floats in a cache line. All buffers are aligned to it. */
const CACHE_LINE = 16;
/** The batch size for inference, unless the activations would exceed MAX_ACTIVATIONS floats. */
const INFERENCE_BATCH = 64;
const MAX_ACTIVATIONS = 4 * 1024 * 1024;

/** A batch of images in NHWC layout. Positions and strides are in floats. */
export interface Images extends Shape {
  readonly at: number;
  /** The stride between pixels: at least the number of channels. */
  readonly pixel: number;
  /** Position of the gradient; undefined for the input records. */
  readonly gradient: number | undefined;
}

interface Placed {
  readonly input: Images;
  readonly output: Images & { readonly gradient: number };
}

export interface PlacedPooling extends PoolingLayer, Placed {
  /** Position of the WindowIndex. */
  readonly windowIndex: number;
}

/**
 * A layer with weights, as a matrix product of patches and kernel. A patch is the input in the window at one position. Matrices are
 * padded to full GEMM tiles. The content of the padding does not matter, because sums run only over real rows and columns.
 */
export interface PlacedWeighted extends WeightedLayer, Placed {
  /** Floats in a patch. */
  readonly inputs: number;
  /** The kernel: `height` rows, one for each input, and `width` columns, one for each output channel. */
  readonly kernel: number;
  readonly height: number;
  readonly width: number;
  readonly bias: number;
  /** Whether a record in memory is a patch already. If not, patches are gathered. */
  readonly isPatch: boolean;
  /** Position of the WindowIndex, if patches are gathered. */
  readonly windowIndex: number;
  /** Rows of the kernel that are transposed, or whose gradients are stored, at once. */
  readonly block: number;
  /** Output rows that are computed at once. */
  readonly lines: number;
}

export type PlacedLayer = PlacedWeighted | PlacedPooling;

export interface Placement {
  readonly layers: readonly PlacedLayer[];
  /** Number of floats that the weights take at the start of the memory. */
  readonly weights: number;
  /** Scratch space for a block of any layer's weights. */
  readonly block: number;
  /** Scratch space for the patches that are gathered at once. */
  readonly patches: number;
  /** Scratch space for COLUMNS columns of any matrix, which MultiplyAdd needs. */
  readonly strip: number;
  /** Position of ROWS floats, which must be set to 1. */
  readonly ones: number;
  /** Positions of the optimizer's buffers; see OptimizerMemory. */
  readonly state: number;
  readonly scalars: number;
  /** Position of the two scalars of weight decay. */
  readonly decay: number;
  /** For DP-SGD: position of one float for each weight. */
  readonly sum: number;
  /** Number of records that are computed at once. */
  readonly records: number;
  readonly size: number;
}

const sizeOf = ({ height, width }: Shape, pixel: number): number => height * width * pixel;
const largest = (counts: readonly number[]): number => Math.max(0, ...counts);

/**
 * Allocates the buffers of all layers.
 * @param batchSize maximum number of records in a step
 * @param slots number of floats of optimizer state for each weight
 * @param isPrivate whether there is space for DP-SGD, which needs the gradients of all layers at once
 */
export function placementOf(layers: readonly Layer[], batchSize: number, slots: number, isPrivate = false): Placement {
  let size = 0;
  const allocate = (count: number): number => {
    const start = size;
    size += padded(count, CACHE_LINE);
    return start;
  };
  const results = layers.map(({ window: { outputShape } }) =>
    sizeOf(outputShape, padded(outputShape.channels, COLUMNS)),
  );
  const enough = Math.floor(MAX_ACTIVATIONS / results.reduce((all, count) => all + count, 0));
  const records = padded(Math.max(batchSize, Math.min(INFERENCE_BATCH, enough)), ROWS);

  const weighted = layers.map((layer) => (layer.kind === 'pooling' ? layer : withWeights(layer, records, allocate)));
  const weights = size;
  const [state, scalars, ones] = [allocate(slots * weights), allocate(MAX_SCALARS), allocate(ROWS)];
  const decay = allocate(2);
  const sum = allocate(isPrivate ? weights : 0);
  const own = weighted.filter((layer) => layer.kind === 'weighted');
  const block = allocate(largest(own.map((layer) => layer.block * layer.width)));
  const rows = ({ lines, window }: (typeof own)[0]): number => lines * window.outputShape.width;
  const patches = allocate(largest(own.map((layer) => (layer.isPatch ? 0 : rows(layer) * layer.height))));
  const strip = allocate(COLUMNS * largest(own.flatMap((layer) => [rows(layer), layer.height, layer.width])));
  // Two buffers alternate, since a gradient is needed only until that of the previous layer is known.
  const gradients = isPrivate
    ? results.map((count) => allocate(records * count))
    : [0, 1].map(() => allocate(records * largest(results)));

  const first = (layers[0] as Layer).window.inputShape;
  let input: Images = {
    ...first,
    pixel: first.channels,
    at: allocate(records * sizeOf(first, first.channels)),
    gradient: undefined,
  };
  const placed = weighted.map((layer, i): PlacedLayer => {
    const { outputShape } = layer.window;
    const output = {
      ...outputShape,
      pixel: padded(outputShape.channels, COLUMNS),
      at: allocate(records * (results[i] as number)),
      gradient: gradients[i % gradients.length] as number,
    };
    const windowIndex = allocate(layer.kind === 'weighted' && layer.isPatch ? 0 : windowIndexSize(layer.window));
    const found = { ...layer, input, output, windowIndex };
    input = output;
    return found;
  });
  return { layers: placed, weights, block, patches, strip, ones, state, scalars, decay, sum, records, size };
}

function withWeights(
  layer: WeightedLayer,
  records: number,
  allocate: (count: number) => number,
): Omit<PlacedWeighted, 'input' | 'output' | 'windowIndex'> {
  const { inputShape, outputShape, height: windowHeight, width: windowWidth } = layer.window;
  const inputs = windowHeight * windowWidth * inputShape.channels;
  const [height, width] = [padded(inputs, COLUMNS), padded(outputShape.channels, COLUMNS)];
  const isWhole =
    windowHeight === inputShape.height &&
    windowWidth === inputShape.width &&
    outputShape.height * outputShape.width === 1;
  const isPatch = isWhole && (inputShape.height * inputShape.width === 1 || inputShape.channels % COLUMNS === 0);
  const lines = Math.floor(PATCHES / (height * outputShape.width * ROWS)) * ROWS;
  return {
    ...layer,
    inputs,
    height,
    width,
    kernel: allocate(height * width),
    bias: allocate(width),
    isPatch,
    block: isPatch ? Math.min(BLOCK, height) : height,
    lines: isPatch ? records : Math.min(records * outputShape.height, Math.max(ROWS, lines)),
  };
}

export const padded = (count: number, block: number): number => Math.ceil(count / block) * block;

/** Number of weights, without padding. */
export function countWeights(layers: readonly PlacedLayer[]): number {
  let count = 0;
  eachRange(layers, (_position, _start, end) => {
    count = end;
  });
  return count;
}

/** Views of an array that is padded like the weights. One after another, they are the flat array. */
export function piecesOf(layers: readonly PlacedLayer[], padded: Float32Array): readonly Float32Array[] {
  const pieces: Float32Array[] = [];
  eachRange(layers, (position, start, end) => pieces.push(padded.subarray(position, position + end - start)));
  return pieces;
}

/** Copies a flat array into one that is padded like the weights. */
export function scatter(layers: readonly PlacedLayer[], flat: Float32Array, padded: Float32Array): void {
  eachRange(layers, (position, start, end) => padded.set(flat.subarray(start, end), position));
}

/** Calls `use` for each range of the flat weights that is contiguous in memory. */
export function eachRange(
  layers: readonly PlacedLayer[],
  use: (position: number, start: number, end: number) => void,
): void {
  let start = 0;
  for (const layer of layers) {
    if (layer.kind === 'pooling') continue;
    const { inputs, hasBias, kernel, bias, width, output } = layer;
    const { channels } = output;
    const [pieces, length] = width === channels ? [1, inputs * channels] : [inputs, channels];
    for (let i = 0; i < pieces; i++, start += length) use(kernel + i * width, start, start + length);
    if (!hasBias) continue;
    use(bias, start, start + channels);
    start += channels;
  }
}
