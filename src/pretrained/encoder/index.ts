export { batchesOf, loadEncoder } from './load-encoder.ts';
export { ENCODER_FAMILIES, openEncoder } from './open-encoder.ts';
export type * from './types.ts';
