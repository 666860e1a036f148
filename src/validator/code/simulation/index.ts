// Plays the sites of a Model with code in one process, with the learners and the common rounds of validators, and without their overlay
// and versions. The command line imports this file directly, since loading all of a validator takes longer than a small run.
export type { LocalAccess } from '../local-pod.ts';
export { type Simulated, type SimulationOptions, simulate } from './simulate.ts';
export { type Figures, SiteFailedError } from './site.ts';
