import { mergeInto } from '../../../src/learning/model/weight-layout.ts';
import { EVALUATED, looksUntil, type Point } from '../curve.ts';
import type { NetworkTask } from '../networks.ts';
import { mean } from '../processes/outcome.ts';
import { Fleet } from '../simulator.ts';
import type { Pace } from './paces.ts';
import type { Entrant } from './races.ts';

/** Duration of a busy validator's update, in mean waits: as long as the longest wait. */
const BUSY_WORK = 1.5;

/** One run of an entrant. */
export interface Trial extends Entrant, Pace {
  readonly seed: number;
  /** Most mini-batches of each validator. */
  readonly batches: number;
}

const looksOf = ({ batches, localSteps }: Trial): readonly number[] => looksUntil(Math.ceil(batches / localSteps));

/** The learning curve of validators in one process, with a simulated clock and network. */
export async function* gossipCurve(task: NetworkTask, trial: Trial): AsyncGenerator<Point> {
  const { validators, fanout, partition, seed } = trial;
  const { trainees, start, error, dispose } = await task.trainees(validators, trial);
  const work = trial.isBusy ? BUSY_WORK : 0;
  const fleet = new Fleet({ learning: { fanout }, partition, trainees, start, seed, work });
  let done = 0;
  try {
    for (const look of looksOf(trial)) {
      await fleet.run((look - done) * Math.max(1, work));
      done = look;
      const errors = fleet.peers.slice(0, EVALUATED).map(({ participant }) => error(participant.average));
      yield { batches: mean(fleet.steps), seconds: 0, error: mean(errors) };
    }
  } finally {
    fleet.stop();
    dispose();
  }
}

/** The same for what Flower computes: the average of all models after each update. */
export async function* averagingCurve(task: NetworkTask, trial: Trial): AsyncGenerator<Point> {
  const { trainees, start: average, error, dispose } = await task.trainees(trial.validators, trial);
  let done = 0;
  try {
    for (const look of looksOf(trial)) {
      for (; done < look; done++) {
        const sent = average.slice();
        for (const [nth, trainee] of trainees.entries()) {
          const weights = sent.slice();
          trainee.train(weights, done * trial.localSteps);
          mergeInto(average, weights, 1 / (nth + 1));
        }
      }
      yield { batches: done * trial.localSteps, seconds: 0, error: error(average) };
    }
  } finally {
    dispose();
  }
}
