// The validator process: connects overlay, chunks, learning and trust into one peer that trains models, votes on versions,
// stores chunks and answers over HTTP. Logic that needs only one of these modules belongs there.
// Only the command line imports this module.

export { startOnce } from './code/start-once.ts';
export type { ValidatorOptions } from './context/options.ts';
export { type EstimateOptions, estimateOf, modelMemory } from './estimate/estimate.ts';
export { type DecidedRounds, decidedRoundsOf } from './learn/loops/common-rounds/history/decided-rounds.ts';
export { roundHistorySchema, type Stretch, stretchesFor } from './learn/loops/common-rounds/history/round-history.ts';
export { type RunningValidator, startValidator } from './start/start.ts';
