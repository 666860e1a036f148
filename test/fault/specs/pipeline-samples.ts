import type { Sample } from './samples.ts';

/** A Model that serves a language model, whatever it was before. */
const served = {
  task: 'generation',
  architecture: { pretrained: { hub: 'birds/songs' } },
  data: undefined,
  learning: undefined,
};
const stage = { layers: { from: 0, to: 10 } };

/** Test values for `spec.pipeline` of a Model, and the layers of its shards. */
export const PIPELINE_SAMPLES: Readonly<Record<string, Sample>> = {
  'Model.pipeline.stages': { valid: [3, 'auto'], nonsense: ['many', '3', 65], alongside: served },
  'Model.pipeline.split': { valid: [true], alongside: served },
  'ModelShard.layers.from': { valid: [5], alongside: stage },
  'ModelShard.layers.to': { valid: [20], alongside: stage },
};
