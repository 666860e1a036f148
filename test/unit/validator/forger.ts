import { MIN_CHECK_PAUSE_MS } from '../../../src/validator/receipts/answer-checks.ts';
import { realWorld, type World } from '../../../src/validator/world.ts';

/** The world of a validator that gives the classes in the reverse order while `isForging`, and signs that as it would any answer. */
export const forgerWorld = (isForging: () => boolean = () => true): Partial<World> => ({
  createModelCache(options) {
    const cache = realWorld.createModelCache(options);
    return {
      warmUp: () => cache.warmUp(),
      stopIfIdle: () => cache.stopIfIdle(),
      close: () => cache.close(),
      async load(weights) {
        const predictor = await cache.load(weights);
        return {
          description: predictor.description,
          get isLoaded() {
            return predictor.isLoaded;
          },
          unload: () => predictor.unload(),
          async predict(...asked) {
            const predictions = await predictor.predict(...asked);
            return isForging() ? predictions.map((row) => row.toReversed()) : predictions;
          },
        };
      },
    };
  },
});

/** The world of a validator that checks another's answer every `everyMs` instead of every ten minutes, once `begun` has resolved. */
export const eagerCheckerWorld = (everyMs: number, begun: Promise<void> = Promise.resolve()): Partial<World> => ({
  async sleep(ms, signal) {
    if (ms < MIN_CHECK_PAUSE_MS || ms > 3 * MIN_CHECK_PAUSE_MS) return realWorld.sleep(ms, signal);
    let hasBegun = false;
    void begun.then(() => (hasBegun = true));
    do await realWorld.sleep(everyMs, signal);
    while (!hasBegun);
  },
});
