/** Divides the layers of a model into stages, and estimates their memory. Pure. */
import type { LayerRange, LayerSizes, ModelSpec } from '../../api/index.ts';

const MIB = 2 ** 20;
/** A validator with the threads of a driver and of its stages, before any weights. */
const PROCESS_BYTES = 320 * MIB;
/** The thread that trains, and the activations of the micro-batch that is being computed. */
const TRAINING_BYTES = 320 * MIB;
const WEIGHTS_FACTOR = 1.15;
/** Sessions have at least this much room: key-value caches, and activations that wait for their backward pass. */
export const minSessionBytes = (isTrained: boolean): number => (isTrained ? 256 : 48) * MIB;

type Spec = Pick<ModelSpec, 'pipeline' | 'architecture'>;

export const sameLayers = (a: LayerRange, b: LayerRange): boolean => a.from === b.from && a.to === b.to;

/** `layers 10-19`, or `layer 0`. */
export const layersText = ({ from, to }: LayerRange): string =>
  to - from === 1 ? `layer ${from}` : `layers ${from}-${to - 1}`;

/** A limit for `resources.limits.memory` that has room for this many bytes. */
export const memoryText = (bytes: number): string => `${Math.ceil(bytes / MIB / 64) * 64}Mi`;

/** With split learning, the first and the last layer, which every validator runs itself. */
export const ownStagesOf = ({ pipeline }: Spec, { layers }: Pick<LayerSizes, 'layers'>): readonly LayerRange[] =>
  pipeline?.split === true && layers > 2
    ? [
        { from: 0, to: 1 },
        { from: layers - 1, to: layers },
      ]
    : [];

/** The number of layers that shards can have. */
export const sharedLayersOf = ({ pipeline }: Spec, { layers }: LayerSizes): number =>
  Math.max(0, pipeline?.split === true ? layers - 2 : layers);

const float32Bytes = (sizes: LayerSizes, { from, to }: LayerRange): number =>
  (to - from) * sizes.layerBytes + (to === sizes.layers ? sizes.headBytes : 0);

/**
 * The stages of the shards, with about equal work and memory. Embedding tables count for nothing, since only some rows are read. The head
 * counts, also if it shares its table with them.
 * @param count from 1 to `sharedLayersOf`
 */
export function divideLayers(spec: Spec, sizes: LayerSizes, count: number): readonly LayerRange[] {
  const first = spec.pipeline?.split === true ? 1 : 0;
  const end = first + sharedLayersOf(spec, sizes);
  const stages: LayerRange[] = [];
  for (let from = first, left = count; left > 0; left--) {
    const share = Math.round(float32Bytes(sizes, { from, to: end }) / left / sizes.layerBytes);
    const to = left === 1 ? end : Math.min(from + Math.max(1, share), end - left + 1);
    stages.push({ from, to });
    from = to;
  }
  return stages;
}

/** The memory that one stage adds to a validator. Training shares no weights with quantized serving, which packs them. */
export function stageBytes({ architecture: { pretrained } }: Spec, sizes: LayerSizes, layers: LayerRange): number {
  const { quantize, lora } = pretrained ?? {};
  const served = quantize === undefined ? float32Bytes(sizes, layers) : quantizedBytes(quantize, sizes, layers);
  const trained = lora?.quantizedBase ? served : float32Bytes(sizes, layers);
  return WEIGHTS_FACTOR * (served + (quantize && lora ? trained : 0)) + rowBytes(lora?.maxLength ?? 0, sizes, layers);
}

/** Follows `formatOf` of the module graph, with the proportions of Llama. */
function quantizedBytes(quantize: 'int8' | 'int4', sizes: LayerSizes, layers: LayerRange): number {
  const { layerBytes, headBytes } = sizes;
  // Encoders, which have no head, also have scales for the blocks of 8-bit matrices.
  const int8 = float32Bytes(sizes, layers) / (headBytes === 0 ? 3 : 4);
  if (quantize === 'int8') return int8;
  // In small layers and in the first three, more matrices keep 8 bits.
  const largeLayers = layerBytes <= 320 * MIB ? 0 : Math.max(0, layers.to - Math.max(3, layers.from));
  return int8 - layerBytes * (0.06 * (layers.to - layers.from) + 0.035 * largeLayers);
}

/** The hidden states of a row, with the proportions of Llama. */
const hiddenBytes = (tokens: number, { layerBytes }: LayerSizes): number => 4 * tokens * Math.sqrt(layerBytes / 4 / 12);

/** The activations of a long row: the input of each layer, all of one layer, and some scores. */
const rowBytes = (tokens: number, sizes: LayerSizes, { from, to }: LayerRange): number =>
  hiddenBytes(tokens, sizes) * (to - from + 64) + 4 * 24 * tokens ** 2;

/** The part of {@link stageBytes} that waits in a session for the backward pass. */
export const waitingBytes = ({ architecture }: Spec, sizes: LayerSizes, { from, to }: LayerRange): number =>
  hiddenBytes(architecture.pretrained?.lora?.maxLength ?? 0, sizes) * (to - from + 1);

/** The memory that a validator needs for these models besides the stages of their shards. */
export function driverBytes(models: readonly { readonly spec: Spec; readonly sizes: LayerSizes }[]): number {
  const trained = models.filter(({ spec }) => spec.architecture.pretrained?.lora !== undefined).length;
  const own = models.flatMap(({ spec, sizes }) => ownStagesOf(spec, sizes).map((one) => stageBytes(spec, sizes, one)));
  return own.reduce(
    (sum, bytes) => sum + bytes,
    PROCESS_BYTES + trained * TRAINING_BYTES + minSessionBytes(trained > 0),
  );
}

/** The fewest stages of which each fits into `room` bytes; undefined if not even single layers do. */
export function fewestStages(spec: Spec, sizes: LayerSizes, room: number): number | undefined {
  for (let count = 1; count <= sharedLayersOf(spec, sizes); count++)
    if (divideLayers(spec, sizes, count).every((layers) => stageBytes(spec, sizes, layers) <= room)) return count;
  return undefined;
}
