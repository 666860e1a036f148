export { loadStage } from './load-stage.ts';
export type { Stage, StageSequence, StageSequences, StageSession } from './stage.ts';
