import { completeSpec, WrittenSpec } from '../../src/api/index.ts';

const { fanout, merge, optimizer } = completeSpec(
  WrittenSpec.parse({
    task: 'generation',
    architecture: { pretrained: { hub: 'any/model', lora: {} } },
    data: { source: { configMap: { name: 'rows' } } },
  }),
).learning;

/** How a fleet trains the adapter of a language model by default. */
export const GENERATION_LEARNING = {
  fanout,
  merge,
  optimizer: { momentum: optimizer.momentum, nesterov: optimizer.nesterov },
};
