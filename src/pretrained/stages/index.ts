export { loadStage, type StageOptions } from './load-stage.ts';
export type { Stage, StageSession } from './stage.ts';
