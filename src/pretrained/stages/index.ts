export { loadStage } from './load-stage.ts';
export type { Stage, StageSession } from './stage.ts';
