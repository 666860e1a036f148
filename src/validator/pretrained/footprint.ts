import { historyLengthOf, type ModelSpec } from '../../api/index.ts';
import { BLOCK_BYTES, inBlocks } from '../../lib/disk/index.ts';
import {
  type BaseLayout,
  OUTPUT_HEAD,
  TOKEN_TABLE,
  type WantedLayers,
  wantedChunks,
  wantedPieces,
} from '../../ml/downloads/index.ts';
import { convertedBytes, FLOAT_BYTES, type StoredTensor } from '../../ml/graph/index.ts';
import { adapterParameters, EMBEDDING_TABLE, type SizedFiles } from '../../ml/pretrained/index.ts';
import type { Footprint } from '../volume/budget.ts';

/** An entry of a manifest or of a folder is shorter than this. */
const ENTRY_BYTES = 384;
const FOLDERS = 6;
/** Two checkpoints are kept while a third is written. Each has the weights, the best weights, and two moments of the optimizer. */
const COPIES_IN_CHECKPOINTS = 3 * 4;
/** Besides `versions.keep`: the best version, a pinned one, and two proposals. */
const MORE_VERSIONS = 4;

type Spec = Pick<ModelSpec, 'architecture' | 'data' | 'versions'>;
type Weight = Omit<StoredTensor, 'file'> & { readonly bytes: number; readonly isInChunks: boolean };

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** The files that are kept whole: the small ones, and weights that onnxruntime maps as they are. The others stay in chunks. */
export function wholeFiles(pin: SizedFiles, layout: BaseLayout, layers: WantedLayers): SizedFiles['files'] {
  const mappable = new Map<string, number>();
  for (const { path, dtype, offset, bytes } of layers === 'all' ? wantedPieces(layout, layers) : [])
    if (dtype === 'float32' && offset % 4 === 0) mappable.set(path, (mappable.get(path) ?? 0) + bytes);
  return pin.files.filter(({ path, bytes }) => !path.endsWith('.safetensors') || 2 * (mappable.get(path) ?? 0) > bytes);
}

/**
 * The most that a pretrained model takes on a volume, for all Models that name it.
 * @param layout undefined until the headers of the weights are read. The weights are then taken to have 16 bits, which needs the most
 * @param forms into which the weights are converted
 */
export function footprintOf(
  pin: SizedFiles,
  layout: BaseLayout | undefined,
  specs: readonly Spec[],
  forms: readonly string[] = specs.flatMap(formsOf),
  layers: WantedLayers = 'all',
): Footprint {
  if (layout === undefined) {
    const chunks = sum(pin.files.map(({ bytes }) => inBlocks(bytes)));
    return { files: FOLDERS * BLOCK_BYTES, chunks, converted: 3 * chunks, adapters: 0 };
  }
  const { pieces, bytes, chunkBytes } = layout;
  const manifest = inBlocks(ENTRY_BYTES * (pieces.length + bytes / chunkBytes));
  const whole = wholeFiles(pin, layout, layers);
  const weightsOf = (some: WantedLayers): readonly Weight[] =>
    wantedPieces(layout, some).flatMap(({ dtype, ...piece }) =>
      dtype === 'float32' || dtype === 'float16' || dtype === 'bfloat16'
        ? { ...piece, dtype, isInChunks: !whole.some(({ path }) => path === piece.path) }
        : [],
    );
  // Beside a head, the table of tokens is only copied, and only for the first stage.
  const hasHead = pieces.some(({ name }) => OUTPUT_HEAD.test(name));
  const { weights = [], tables = [] } = Object.groupBy(weightsOf(layers), ({ name, isInChunks }) =>
    hasHead && isInChunks && TOKEN_TABLE.test(name) ? 'tables' : 'weights',
  );
  const copied = layers === 'all' || layers.some(({ from }) => from === 0) ? tables : [];
  const sizesOf = (areWeights: boolean): readonly number[] =>
    whole.flatMap((file) => (file.path.endsWith('.safetensors') === areWeights ? inBlocks(file.bytes) : []));
  return {
    // A file replaces its chunks when it is complete, so only one is there twice at a time.
    files: sum(sizesOf(false)) + Math.max(0, ...sizesOf(true)) + manifest + (FOLDERS + pin.files.length) * BLOCK_BYTES,
    chunks: Math.min(inBlocks(bytes), wantedChunks(layout, layers).length * chunkBytes) + manifest,
    converted: conversionsOf(weights, specs, forms) + sum(copied.map((table) => inBlocks(table.bytes))),
    adapters: sum(specs.map((spec) => adaptersOf(weightsOf('all'), spec))),
  };
}

/** The forms in which a Model reads the weights. */
export function formsOf({ architecture: { pretrained } }: Spec): readonly string[] {
  if (pretrained?.quantize === undefined) return ['float32'];
  return pretrained.lora === undefined || pretrained.lora.quantizedBase
    ? [pretrained.quantize]
    : [pretrained.quantize, 'float32'];
}

function conversionsOf(weights: readonly Weight[], specs: readonly Spec[], forms: readonly string[]): number {
  const [int8, float32] = [forms.includes('int8'), forms.includes('float32')];
  const sizes = weights
    .map((weight) =>
      convertedBytes(weight, {
        int8,
        int4: forms.includes('int4'),
        float32,
        isInChunks: weight.isInChunks,
        isTable: EMBEDDING_TABLE.test(weight.name),
      }),
    )
    .filter((bytes) => bytes > 0);
  // Each Model may be served in one thread and trained in another, and all may write a copy of the same tensor at once.
  const threads = sum(specs.map(({ data }) => (data === undefined ? 1 : 2)));
  const largest = sizes.reduce((a, b) => Math.max(a, b), 0);
  return sum(sizes) + Math.max(0, threads - 1) * largest + inBlocks(ENTRY_BYTES * sizes.length);
}

/** What the earlier versions of a Model's adapter take. They give way to all else, so only advice on sizes counts them. */
export function adapterHistoryBytes(layout: BaseLayout, spec: Spec): number {
  const parameters = adapterParameters(layout.pieces, spec.architecture.pretrained?.lora);
  return FLOAT_BYTES.float32 * parameters * historyLengthOf(spec);
}

function adaptersOf(weights: readonly Weight[], { architecture, versions }: Spec): number {
  const parameters = adapterParameters(weights, architecture.pretrained?.lora);
  return FLOAT_BYTES.float32 * parameters * (COPIES_IN_CHECKPOINTS + versions.keep + MORE_VERSIONS);
}
