import { z } from 'zod';
import { malformed } from '../errors.ts';
import type { Checkpoint } from './checkpoint.ts';
import { requireSetting } from './config-checks.ts';

/** Layers are listed before the tensors can contradict their number. */
const MAX_LAYERS = 1024;

const schema = z.object({ layer_types: z.array(z.string()).nullish() });

/**
 * The layers whose attention has a sliding window.
 * @param slides the rule of the family, for a config.json without `layer_types`
 * @throws PretrainedError
 */
export function slidingLayers(
  checkpoint: Checkpoint,
  layers: number,
  slides: (layer: number) => boolean,
): ReadonlySet<number> {
  const { layer_types: types } = checkpoint.config(schema);
  if (layers > MAX_LAYERS) throw malformed(`num_hidden_layers in config.json is more than ${MAX_LAYERS}`);
  const all = [...Array(layers).keys()];
  if (!types) return new Set(all.filter(slides));
  for (const type of types) requireSetting('layer_types', type, ['full_attention', 'sliding_attention']);
  if (types.length < layers) throw malformed(`config.json has ${types.length} layer_types for ${layers} layers`);
  return new Set(all.filter((layer) => types[layer] === 'sliding_attention'));
}
