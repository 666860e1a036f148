import type { Rounds } from '../../../rounds/rounds.ts';
import type { FeatureContext } from '../../built-in-model.ts';
import type { ExtensionFor } from '../../core/feature.ts';
import type { workerOperations } from './operations.ts';
import { prepareRounds } from './prepare-rounds.ts';

export function startWorkers(context: FeatureContext): ExtensionFor<typeof workerOperations> {
  const createRounds = prepareRounds(context);
  /** Absent until the first worker comes. */
  let rounds: Rounds | undefined;
  return {
    steps: (inner) => ({
      ...inner,
      train: (weights, age) => rounds?.train(inner.train, weights, age) ?? inner.train(weights, age),
    }),
    weigh: (sender) => rounds?.weigh(sender) ?? sender,
    onLoad: () => rounds?.reset(),
    handlers: ({ participant }) => ({
      taskSetup() {
        rounds ??= createRounds(participant);
        return rounds.setup;
      },
      openRound(plan) {
        rounds ??= createRounds(participant);
        return rounds.open(plan);
      },
      closeRound: (results) => rounds?.close(results) ?? { isApplied: false, refused: [] },
      clearMomentum: () => rounds?.clearMomentum(),
    }),
  };
}
