import type { Stage } from './stage.ts';

/** Causes a failure, waits until the fleet has recovered, and returns what was seen. Rejects if something is not as it must be. */
export type Scenario = (stage: Stage) => Promise<string>;
