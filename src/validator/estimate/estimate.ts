/** What a pretrained model will need, from the headers of its files. It uses the sizes by which validators later admit it. Pure. */
import {
  type AdapterPin,
  type LayerRange,
  type LayerSizes,
  MAX_STAGES,
  type ModelSpec,
  type SizeEstimate,
} from '../../api/index.ts';
import { type BaseLayout, layerOf, OUTPUT_HEAD, TOKEN_TABLE, type WantedLayers } from '../../ml/downloads/index.ts';
import { elementsOf, FLOAT_BYTES, formatOf, memoryBytesOf, type Quantization } from '../../ml/graph/index.ts';
import {
  divideLayers,
  driverBytes,
  fewestStages,
  fewestStoredStages,
  ownStagesOf,
  sharedLayersOf,
  stageBytes,
} from '../../ml/pipeline/index.ts';
import { EMBEDDING_TABLE, filesBytes, memoryFor, type SizedFiles, trainingMemory } from '../../ml/pretrained/index.ts';
import { adapterHistoryBytes, footprintOf } from '../pretrained/footprint.ts';
import { neededSize } from '../volume/budget.ts';

/** An existing adapter is in memory as it was read, as it was fitted, and in the thread that computes. */
const ADAPTER_COPIES = 3;
/** GPT-2 stores its matrices with one row for each input. */
const TRANSPOSED = /\.c_(?:attn|proj|fc)\./;

export interface EstimateOptions {
  readonly spec: ModelSpec;
  readonly pin: SizedFiles;
  readonly layout: BaseLayout;
  /** The memory limit and the `storage.size` of a validator. They decide the number of stages. */
  readonly validator: { readonly memoryBytes: number; readonly storageBytes: number };
  /** The number of stages, once the operator has chosen it. */
  readonly stages?: number | undefined;
  /** The files of `architecture.pretrained.adapter`. */
  readonly adapter?: Pick<AdapterPin, 'files'> | undefined;
  /** Present if a vLLM sidecar answers, which has resources of its own. */
  readonly vllm?: { readonly isTrainedHere: boolean } | undefined;
}

type Weight = BaseLayout['pieces'][number];
type Need = Omit<SizeEstimate, 'stages'>;

const sumOf = <T>(items: readonly T[], of: (item: T) => number): number => items.reduce((sum, one) => sum + of(one), 0);
const float32Bytes = ({ shape }: Weight): number => FLOAT_BYTES.float32 * elementsOf(shape);
const matricesOf = ({ pieces }: BaseLayout): readonly Weight[] => pieces.filter(({ shape }) => shape.length === 2);

/** For a validator with the whole model, or with the largest stage if the spec has a pipeline. Data and other Models do not count. */
export function estimateOf(options: EstimateOptions): SizeEstimate {
  const { spec, layout, validator } = options;
  const sizes = layerSizesOf(spec, layout);
  const most = sizes === undefined ? 0 : Math.min(MAX_STAGES, sharedLayersOf(spec, sizes));
  const fewest = sizes && fittingStages(options, sizes);
  if (spec.pipeline === undefined || sizes === undefined || most === 0) {
    const whole = needOf(wholeMemory(options), diskBytesOf(options, 'all'));
    const fits = whole.memoryBytes <= validator.memoryBytes && whole.storageBytes <= validator.storageBytes;
    const stages = fits ? 1 : fewest && Math.max(2, fewest);
    return { ...whole, ...(stages && { stages }) };
  }
  const wanted = options.stages ?? (typeof spec.pipeline.stages === 'number' ? spec.pipeline.stages : fewest);
  const stages = divideLayers(spec, sizes, Math.min(most, wanted ?? most));
  const largest = (of: (layers: LayerRange) => number): number => Math.max(...stages.map(of));
  const need = needOf(
    driverBytes([{ spec, sizes }]) + adapterMemory(options) + largest((layers) => stageBytes(spec, sizes, layers)),
    largest((layers) => diskBytesOf(options, [layers, ...ownStagesOf(spec, sizes)])),
  );
  return { ...need, ...(wanted && { stages: stages.length }) };
}

/** What `inspectCheckpoint` finds after the download; undefined if the names of the tensors show no layers. */
export function layerSizesOf(spec: Pick<ModelSpec, 'task'>, layout: BaseLayout): LayerSizes | undefined {
  const layers = layout.layerStarts.length;
  const bytes = sumOf(matricesOf(layout), (one) => (layerOf(one.name) === undefined ? 0 : float32Bytes(one)));
  if (layers === 0 || bytes === 0) return undefined;
  const head = headOf(spec, layout);
  return { layers, layerBytes: Math.ceil(bytes / layers), headBytes: head === undefined ? 0 : float32Bytes(head) };
}

function headOf({ task }: Pick<ModelSpec, 'task'>, { pieces }: BaseLayout): Weight | undefined {
  if (task !== 'generation') return undefined;
  return pieces.find(({ name }) => OUTPUT_HEAD.test(name)) ?? pieces.find(({ name }) => TOKEN_TABLE.test(name));
}

function fittingStages({ spec, layout, validator }: EstimateOptions, sizes: LayerSizes): number | undefined {
  const { bytes, chunkBytes, layerStarts } = layout;
  const base = { bytes, chunks: Math.ceil(bytes / chunkBytes), layerStarts: [...layerStarts], sizes };
  const inMemory = fewestStages(spec, sizes, validator.memoryBytes - driverBytes([{ spec, sizes }]));
  const onDisk = fewestStoredStages(spec, base, validator.storageBytes);
  const count = inMemory && onDisk && Math.max(inMemory, onDisk);
  return count !== undefined && count <= MAX_STAGES ? count : undefined;
}

const adapterBytes = ({ adapter }: Pick<EstimateOptions, 'adapter'>): number => (adapter ? filesBytes(adapter) : 0);
const adapterMemory = (options: Pick<EstimateOptions, 'adapter'>): number => ADAPTER_COPIES * adapterBytes(options);

function wholeMemory(options: EstimateOptions): number {
  const { serving, training } = modelMemory(options);
  return memoryFor(0) + serving + training;
}

/** What the whole model adds to the memory of a validator. Without `lora`, `training` is 0. */
export function modelMemory(options: Pick<EstimateOptions, 'spec' | 'layout' | 'adapter' | 'vllm'>): {
  readonly serving: number;
  readonly training: number;
} {
  const { spec, layout, vllm } = options;
  const { quantize, lora } = spec.architecture.pretrained ?? {};
  const [matrices, head] = [matricesOf(layout), headOf(spec, layout)];
  const loaded = (as: Quantization | undefined): number =>
    sumOf(matrices, (matrix) => {
      if (matrix !== head && EMBEDDING_TABLE.test(matrix.name)) return as === undefined ? matrix.bytes : 0;
      const format = formatOf(matrix, TRANSPOSED.test(matrix.name), as);
      return format === undefined ? float32Bytes(matrix) : memoryBytesOf(format, head !== undefined);
    });
  const served = vllm === undefined ? loaded(quantize) : 0;
  const serving = memoryFor(served) - memoryFor(0) + adapterMemory(options);
  if (lora === undefined || vllm?.isTrainedHere === false) return { serving, training: 0 };
  // Training and serving map the same files in float32. Quantized weights are served from a packed copy.
  const isShared = quantize === undefined && vllm === undefined;
  const trained = loaded(lora.quantizedBase === true ? quantize : undefined);
  const weights = isShared ? 0 : memoryFor(served + trained) - memoryFor(served);
  const step = trainingMemory(matrices, lora, { freeBytes: 0 });
  const replays = spec.learning.workers === undefined ? 0 : memoryFor(trained) - memoryFor(0) + step;
  return { serving, training: weights + step + replays };
}

function diskBytesOf(options: EstimateOptions, layers: WantedLayers): number {
  const { spec, pin, layout, vllm } = options;
  const { converted, ...stored } = footprintOf(pin, layout, [spec], undefined, layers);
  const adapters = adapterBytes(options) + adapterHistoryBytes(layout, spec);
  return sumOf(Object.values(stored), Number) + (vllm?.isTrainedHere === false ? 0 : converted) + adapters;
}

const needOf = (memoryBytes: number, diskBytes: number): Need => ({
  memoryBytes: Math.ceil(memoryBytes),
  diskBytes: Math.ceil(diskBytes),
  storageBytes: neededSize({ used: diskBytes, demands: [] }),
});
