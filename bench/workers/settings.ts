/** The settings with which both benchmarks of speed train the task `code`. Seed 1 chose them. */
import { learningOf } from '../models/scaling-settings.ts';

export const ALONE = learningOf('tuned', { rate: 0.007, batchSize: 4 }, 32);
/** Workers make the batch larger, so their host needs only a small one. An update has eight steps, which is the shortest round. */
export const HOST = learningOf('tuned', { rate: 0.006, batchSize: 2 }, 16);
