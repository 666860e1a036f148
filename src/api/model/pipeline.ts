import { z } from 'zod';
import { type Rule, withRules } from '../rules.ts';
import { IS_PRETRAINED, isTask } from './pretrained-rules.ts';

export const MAX_STAGES = 64;

const stages = withRules(z.union([z.int(), z.string().max(4)]).meta({ 'x-kubernetes-int-or-string': true }), [
  {
    cel: `type(self) == string ? self == 'auto' : int(self) >= 1 && int(self) <= ${MAX_STAGES}`,
    says: `pipeline.stages must be a number from 1 to ${MAX_STAGES}, or auto.`,
  },
]);

export const pipeline = z.object({
  stages: stages
    .default('auto')
    .describe('Number of stages, each a ModelShard. It replaces shards.count. auto: as few as fit memory and volumes.'),
  split: z
    .boolean()
    .optional()
    .describe(
      'Split learning: every validator runs the first and the last layer itself, and sends no tokens or labels.',
    ),
});

export const pipelineRules: readonly Rule[] = [
  {
    cel: `!has(self.pipeline) || ${IS_PRETRAINED}`,
    says: 'pipeline needs a transformer: set architecture.pretrained, or remove pipeline.',
    at: '.pipeline',
  },
  {
    cel: `!has(self.pipeline) || !has(self.data) || ${isTask('generation')}`,
    says: 'pipeline trains only task: generation. Remove data to serve an encoder as it is, or remove pipeline.',
    at: '.pipeline',
  },
];

const count = z.int().min(0).max(4096);

/** The layers of a stage. The first stage also has the embeddings, and the last one the head. */
export const LayerRange = z.object({
  from: count.describe('Index of the first layer.'),
  to: count.describe('Index after the last layer.'),
});
export type LayerRange = Readonly<z.output<typeof LayerRange>>;
