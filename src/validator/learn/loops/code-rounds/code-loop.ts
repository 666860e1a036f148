import type { Updated } from '../../../../ml/learning/index.ts';
import type { RoundFiles } from '../round-files.ts';
import type { TrainingLoop } from '../training-loop.ts';
import { RoundLoop, type RoundLoopOptions } from './round-loop.ts';
import { RoundArrivals } from './round-transfer.ts';

/**
 * The loop of a Model with `code`, together with the files in which its weights arrive and wait.
 * @param maxBytes the size of the largest frame that the learner's tensors can have
 */
export function codeLoop(options: RoundLoopOptions, files: RoundFiles, maxBytes: number): TrainingLoop {
  let settled: Updated | undefined;
  const rounds = new RoundLoop({
    ...options,
    onSettled(result) {
      settled = result;
      options.onSettled(result);
    },
  });
  const arrivals = new RoundArrivals(files, maxBytes, (peer, frame, { rows, round, isChange, bytes }) =>
    rounds.receive(peer, { age: round, bytes: frame, isChange, receivedBytes: bytes }, rows),
  );
  return {
    run: (signal) => rounds.run(signal),
    receivePart: (peer, part) => arrivals.receivePart(peer, part),
    hasReached: (height) => rounds.hasReached(height),
    get isOver() {
      return rounds.isOver;
    },
    get areRowsLimited() {
      return options.rowWeights?.isLimited === true;
    },
    get settled() {
      return settled;
    },
    async close() {
      await arrivals.close();
      await files.clear();
    },
  };
}
