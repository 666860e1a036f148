import type { PretrainedCache } from '../pretrained/cache.ts';
import type { Engine } from '../types.ts';

/** Computes whole models in this process. Its part in the worker is `localRunner`. */
export const localEngine = (cache: PretrainedCache): Engine => ({
  hasExactArithmetic: true,
  predictor: (use, trained) => cache.predictor(use, trained),
});
