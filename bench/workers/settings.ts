/** The settings with which both benchmarks of speed train the task `code`. Seed 1 chose them. */
import { GENERATION_LEARNING } from '../lora/generation.ts';

const learningOf = (learningRate: string, batchSize: number, localSteps: number): object => ({
  ...GENERATION_LEARNING,
  waitMilliseconds: 10,
  batchSize,
  localSteps,
  explicit: ['batchSize', 'localSteps'],
  optimizer: { ...GENERATION_LEARNING.optimizer, name: 'adam', learningRate },
});

export const ALONE = learningOf('0.007', 4, 8);
/** Workers make the batch larger, so their host needs only a small one. An update has eight steps, which is the shortest round. */
export const HOST = learningOf('0.006', 2, 8);
