import { coverageSize } from './coverage.ts';
import type { Layer, PoolingLayer, WeightedLayer } from './layers.ts';
import { COLUMNS, ROWS } from './multiply.ts';
import { FACTORS } from './optimizer.ts';
import type { Shape } from './window.ts';

/** Rows of a fully connected layer's weights that are transposed, or whose gradients are kept, at once. */
const BLOCK = 64;
/** Numbers of the patches that are gathered at once, if four lines of results need no more. They fit into the cache of a processor. */
const PATCHES = 65_536;
/** Numbers in a line of the processor's cache. All parts begin with one. */
const LINE = 16;
/** Records that are computed at once outside of steps, if their results are at most so many numbers. */
const RECORDS = 64;
const RESULTS = 4 * 1024 * 1024;

/** Images of all records, one after the other in memory. Positions and distances are in numbers. */
export interface Images extends Shape {
  readonly at: number;
  /** From one pixel to the next: at least the number of channels. */
  readonly pixel: number;
  /** Where their gradient is; undefined for records. */
  readonly gradient: number | undefined;
}

interface Placed {
  readonly taken: Images;
  readonly given: Images & { readonly gradient: number };
}

export interface PlacedPooling extends PoolingLayer, Placed {
  /** Room for a Coverage. */
  readonly coverage: number;
}

/**
 * A layer with weights as a product of matrices: patches times kernel. A patch is what the window covers at one place. Matrices are padded
 * to full blocks of MultiplyAdd. What the padding holds does not matter, because sums run only over real rows and columns.
 */
export interface PlacedWeighted extends WeightedLayer, Placed {
  /** Numbers of a patch. */
  readonly inputs: number;
  /** The kernel: `height` rows, one for each of the inputs, of `width` numbers, one for each channel given. */
  readonly kernel: number;
  readonly height: number;
  readonly width: number;
  readonly bias: number;
  /** Whether a record in memory is a patch already. If not, patches are gathered. */
  readonly isPatch: boolean;
  /** Room for a Coverage if patches are gathered. */
  readonly coverage: number;
  /** Rows of the kernel that are transposed, or whose gradients are kept, at once. */
  readonly block: number;
  /** Lines of results that are computed at once. */
  readonly lines: number;
}

export type PlacedLayer = PlacedWeighted | PlacedPooling;

export interface Placement {
  readonly layers: readonly PlacedLayer[];
  /** All weights come first, in so many numbers. */
  readonly weights: number;
  /** Room for a block of any layer's weights. */
  readonly block: number;
  /** Room for the patches that are gathered at once. */
  readonly patches: number;
  /** Room for COLUMNS columns of any matrix, which MultiplyAdd needs. */
  readonly strip: number;
  /** So many numbers as MultiplyAdd has ROWS, which must be set to 1. */
  readonly ones: number;
  /** Room for an optimizer; see OptimizerSpace. */
  readonly kept: number;
  readonly factors: number;
  /** How many records are computed at once. */
  readonly records: number;
  readonly size: number;
}

const sizeOf = ({ height, width }: Shape, pixel: number): number => height * width * pixel;
const largest = (counts: readonly number[]): number => Math.max(0, ...counts);

/**
 * Places layers in memory.
 * @param batchSize most records in a step
 * @param kinds how many numbers the optimizer keeps for each weight
 */
export function placementOf(layers: readonly Layer[], batchSize: number, kinds: number): Placement {
  let size = 0;
  const take = (count: number): number => {
    const start = size;
    size += padded(count, LINE);
    return start;
  };
  const results = layers.map(({ window: { gives } }) => sizeOf(gives, padded(gives.channels, COLUMNS)));
  const enough = Math.floor(RESULTS / results.reduce((all, count) => all + count, 0));
  const records = padded(Math.max(batchSize, Math.min(RECORDS, enough)), ROWS);

  const weighted = layers.map((layer) => (layer.kind === 'pooling' ? layer : withWeights(layer, records, take)));
  const weights = size;
  const [kept, factors, ones] = [take(kinds * weights), take(FACTORS), take(ROWS)];
  const own = weighted.filter((layer) => layer.kind === 'weighted');
  const block = take(largest(own.map((layer) => layer.block * layer.width)));
  const rows = ({ lines, window }: (typeof own)[0]): number => lines * window.gives.width;
  const patches = take(largest(own.map((layer) => (layer.isPatch ? 0 : rows(layer) * layer.height))));
  const strip = take(COLUMNS * largest(own.flatMap((layer) => [rows(layer), layer.height, layer.width])));
  // A gradient is needed only until that of the layer before is known.
  const gradients = [0, 1].map(() => take(records * largest(results)));

  const first = (layers[0] as Layer).window.takes;
  let taken: Images = {
    ...first,
    pixel: first.channels,
    at: take(records * sizeOf(first, first.channels)),
    gradient: undefined,
  };
  const placed = weighted.map((layer, i): PlacedLayer => {
    const { gives } = layer.window;
    const given = {
      ...gives,
      pixel: padded(gives.channels, COLUMNS),
      at: take(records * (results[i] as number)),
      gradient: gradients[i % 2] as number,
    };
    const coverage = take(layer.kind === 'weighted' && layer.isPatch ? 0 : coverageSize(layer.window));
    const found = { ...layer, taken, given, coverage };
    taken = given;
    return found;
  });
  return { layers: placed, weights, block, patches, strip, ones, kept, factors, records, size };
}

function withWeights(
  layer: WeightedLayer,
  records: number,
  take: (count: number) => number,
): Omit<PlacedWeighted, 'taken' | 'given' | 'coverage'> {
  const { takes, gives, height: down, width: across } = layer.window;
  const inputs = down * across * takes.channels;
  const [height, width] = [padded(inputs, COLUMNS), padded(gives.channels, COLUMNS)];
  const isWhole = down === takes.height && across === takes.width && gives.height * gives.width === 1;
  const isPatch = isWhole && (takes.height * takes.width === 1 || takes.channels % COLUMNS === 0);
  const lines = Math.floor(PATCHES / (height * gives.width * ROWS)) * ROWS;
  return {
    ...layer,
    inputs,
    height,
    width,
    kernel: take(height * width),
    bias: take(width),
    isPatch,
    block: isPatch ? Math.min(BLOCK, height) : height,
    lines: isPatch ? records : Math.min(records * gives.height, Math.max(ROWS, lines)),
  };
}

export const padded = (count: number, block: number): number => Math.ceil(count / block) * block;

/** Calls `use` for each piece of the flat weights that is also in one piece in memory. */
export function eachPiece(
  layers: readonly PlacedLayer[],
  use: (position: number, start: number, end: number) => void,
): void {
  let start = 0;
  for (const layer of layers) {
    if (layer.kind === 'pooling') continue;
    const { inputs, hasBias, kernel, bias, width, given } = layer;
    const { channels } = given;
    const [pieces, length] = width === channels ? [1, inputs * channels] : [inputs, channels];
    for (let i = 0; i < pieces; i++, start += length) use(kernel + i * width, start, start + length);
    if (!hasBias) continue;
    use(bias, start, start + channels);
    start += channels;
  }
}
