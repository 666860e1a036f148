import type { ModelCache } from '../../inference/index.ts';
import type { PretrainedOptions } from '../pretrained/types.ts';

const EXACT = { isExact: true } as const;

/** A view of the cache whose predictors compute with exact arithmetic. */
export const exactLayers = (cache: Pick<ModelCache, 'load'>): Pick<ModelCache, 'load'> => ({
  async load(weights) {
    const predictor = await cache.load({ ...weights, ...EXACT });
    return {
      description: predictor.description,
      get isLoaded() {
        return predictor.isLoaded;
      },
      predict: (instances) => predictor.predict(instances, EXACT),
      unload: () => predictor.unload(),
    };
  },
});

/** The same for pretrained models. Views with different numbers share no base in memory. */
export const exactPretrained = (cache: PretrainedOptions['cache'], copy: number): PretrainedOptions['cache'] => ({
  predictor(use, trained) {
    const predictor = cache.predictor({ ...use, copy }, trained);
    return {
      load: () => predictor.load(EXACT),
      encode: (inputs, signal, options) => predictor.encode(inputs, signal, { ...options, ...EXACT }),
      generate: (request, onPiece, signal, options) =>
        predictor.generate(request, onPiece, signal, { ...options, ...EXACT }),
      unload: () => predictor.unload(),
    };
  },
});
