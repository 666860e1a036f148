export { batchesOf, loadEncoder } from './load-encoder.ts';
export { openEncoder } from './open-encoder.ts';
export type * from './types.ts';
