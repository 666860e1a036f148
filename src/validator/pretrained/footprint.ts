import type { ModelSpec } from '../../api/index.ts';
import { BLOCK_BYTES, inBlocks } from '../../disk/index.ts';
import type { BaseLayout } from '../../downloads/index.ts';
import { convertedBytes, FLOAT_BYTES, type StoredTensor } from '../../graph/index.ts';
import { adapterParameters, EMBEDDING_TABLE, type SizedFiles } from '../../pretrained/index.ts';
import type { Footprint } from '../volume/budget.ts';

/** An entry of a manifest or of a folder is shorter than this. */
const ENTRY_BYTES = 384;
const FOLDERS = 6;
/** Two checkpoints are kept while a third is written. Each has the weights, the best weights, and two moments of the optimizer. */
const COPIES_IN_CHECKPOINTS = 3 * 4;
/** Besides `versions.keep`: the best version, a pinned one, and two proposals. */
const MORE_VERSIONS = 4;

type Spec = Pick<ModelSpec, 'architecture' | 'data' | 'versions'>;
type Weight = Omit<StoredTensor, 'file'>;

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/**
 * The most that a pretrained model takes on a volume, for all Models that name it. Stages move between validators, so a pipeline counts whole.
 * @param layout undefined until the headers of the weights are read. The weights are then taken to have 16 bits, which needs the most
 * @param forms into which the weights are converted
 */
export function footprintOf(
  pin: SizedFiles,
  layout: BaseLayout | undefined,
  specs: readonly Spec[],
  forms: readonly string[] = specs.flatMap(formsOf),
): Footprint {
  const files = sum(pin.files.map(({ bytes }) => inBlocks(bytes))) + FOLDERS * BLOCK_BYTES;
  if (layout === undefined) return { files, chunks: files, converted: 3 * files, adapters: 0 };
  const { pieces, bytes, chunkBytes } = layout;
  const manifest = inBlocks(ENTRY_BYTES * (pieces.length + bytes / chunkBytes));
  const weights = pieces.flatMap(({ dtype, ...piece }): readonly Weight[] =>
    dtype === 'float32' || dtype === 'float16' || dtype === 'bfloat16' ? [{ ...piece, dtype }] : [],
  );
  return {
    files: files + manifest,
    chunks: inBlocks(bytes) + manifest,
    converted: conversionsOf(weights, specs, forms),
    adapters: sum(specs.map((spec) => adaptersOf(weights, spec))),
  };
}

/** The forms in which a Model reads the weights. */
export function formsOf({ architecture: { pretrained } }: Spec): readonly string[] {
  if (pretrained?.quantize === undefined) return ['float32'];
  return pretrained.lora === undefined ? ['int8'] : ['int8', 'float32'];
}

function conversionsOf(weights: readonly Weight[], specs: readonly Spec[], forms: readonly string[]): number {
  const [int8, float32] = [forms.includes('int8'), forms.includes('float32')];
  const sizes = weights
    .map((weight) => convertedBytes(weight, { int8, float32, isTable: EMBEDDING_TABLE.test(weight.name) }))
    .filter((bytes) => bytes > 0);
  // Each Model may be served in one thread and trained in another, and all may write a copy of the same tensor at once.
  const threads = sum(specs.map(({ data }) => (data === undefined ? 1 : 2)));
  const largest = sizes.reduce((a, b) => Math.max(a, b), 0);
  return sum(sizes) + Math.max(0, threads - 1) * largest + inBlocks(ENTRY_BYTES * sizes.length);
}

function adaptersOf(weights: readonly Weight[], { architecture, versions }: Spec): number {
  const parameters = adapterParameters(weights, architecture.pretrained?.lora);
  return FLOAT_BYTES.float32 * parameters * (COPIES_IN_CHECKPOINTS + versions.keep + MORE_VERSIONS);
}
