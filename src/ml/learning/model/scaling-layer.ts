/** A model.json that `murmur pull` wrote up to release 0.3.0 has no description, and its first layer scales the input. Pure. */
import { z } from 'zod';
import { fromLittleEndian } from '../../../lib/codec/index.ts';
import type { InputScaling } from '../../data/index.ts';
import type { StartModel } from '../types.ts';
import { SCALING_LAYER } from './layers-model.ts';
import { jsonOf } from './start-json.ts';
import { kerasModel } from './topology.ts';

const pulledJson = z.object({
  generatedBy: z.string().startsWith('murmuration '),
  modelTopology: kerasModel,
  weightsManifest: z.array(
    z.object({ weights: z.array(z.looseObject({ name: z.string(), shape: z.array(z.int().min(0)) })) }),
  ),
});
const STATISTICS = ['gamma', 'moving_mean', 'moving_variance'].map((name) => `${SCALING_LAYER}/${name}`);

export interface SelfScaling {
  readonly files: StartModel;
  /** What was taken out of the layers, and must be applied before them. Absent if they take unscaled features. */
  readonly scaling?: InputScaling;
}

/**
 * Undefined unless `murmur pull` wrote these files. A standardisation is taken out of the layers, since weights are compressed when they
 * are exchanged, and means must stay exact. A single factor stays in them, because checkpoints of release 0.3.0 depend on it.
 */
export function selfScalingOf(files: StartModel): SelfScaling | undefined {
  const { data } = pulledJson.safeParse(jsonOf(files.json));
  if (data === undefined) return undefined;
  const statistics = data.weightsManifest.pop()?.weights ?? [];
  const layer = data.modelTopology.config.layers.find(({ config }) => config.name === SCALING_LAYER);
  const columns = statistics[0]?.shape[0] ?? 0;
  const at = files.weights.length - STATISTICS.length * columns * Float32Array.BYTES_PER_ELEMENT;
  if (layer === undefined || at < 0 || statistics.map(({ name }) => name).join() !== STATISTICS.join())
    return { files };
  const values = fromLittleEndian(new Uint8Array(files.weights.subarray(at)).buffer);
  // Other layers refer to it, so it stays as one that does nothing.
  layer.class_name = 'Rescaling';
  layer.config = { name: SCALING_LAYER, batch_input_shape: layer.config.batch_input_shape, scale: 1, offset: 0 };
  return {
    files: { json: Buffer.from(JSON.stringify(data)), weights: files.weights.subarray(0, at) },
    scaling: { factor: [...values.subarray(0, columns)], offset: [...values.subarray(columns, 2 * columns)] },
  };
}
