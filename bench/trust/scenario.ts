import type { Stage } from './stage.ts';

/** Injects a fault, waits until the fleet has recovered, and returns the observations. Rejects if an expectation is not met. */
export type Scenario = (stage: Stage) => Promise<string>;
