import type { ModelCache } from '../../inference/index.ts';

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
