/** The room that stages take on a volume, and how many a model needs. Pure. */
import type { BaseVersion, LayerRange, LayerSizes, ModelSpec } from '../../api/index.ts';
import { divideLayers, ownStagesOf, sharedLayersOf, stageBytes } from './stages.ts';

/** The rest of `storage.size` is for the file system, the reserve of the validator and the margin of the placement. */
const USABLE_SHARE = 0.75;

type Spec = Pick<ModelSpec, 'pipeline' | 'architecture'>;
type SizedBase = Omit<BaseVersion, 'cid'> & { readonly sizes: LayerSizes };

const positionOf = ({ bytes, chunks, layerStarts }: SizedBase, layer: number): number =>
  (bytes * (layerStarts[layer] ?? chunks)) / Math.max(1, chunks);

/** What a stage takes besides the chunks of its shard: converted weights, and at either end of the model a table of tokens. */
export function convertedStageBytes(spec: Spec, base: SizedBase, layers: LayerRange): number {
  const hasTable = layers.from === 0 || layers.to === base.sizes.layers;
  return Math.round(stageBytes(spec, base.sizes, layers) + (hasTable ? positionOf(base, 0) : 0));
}

function storedBytes(spec: Spec, base: SizedBase, layers: LayerRange): number {
  const chunks = positionOf(base, layers.to) - (layers.from === 0 ? 0 : positionOf(base, layers.from));
  return chunks + convertedStageBytes(spec, base, layers);
}

/** What every validator keeps of a pipeline with split learning. */
export const ownStoredBytes = (spec: Spec, base: SizedBase): number =>
  ownStagesOf(spec, base.sizes).reduce((sum, layers) => sum + storedBytes(spec, base, layers), 0);

/** The fewest stages of which each fits on a volume of `size` bytes; undefined if not even single layers do. */
export function fewestStoredStages(spec: Spec, base: SizedBase, size: number): number | undefined {
  const room = USABLE_SHARE * size - ownStoredBytes(spec, base);
  for (let count = 1; count <= sharedLayersOf(spec, base.sizes); count++)
    if (divideLayers(spec, base.sizes, count).every((layers) => storedBytes(spec, base, layers) <= room)) return count;
  return undefined;
}
