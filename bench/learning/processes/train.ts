import type { TrainingModel } from '../../../src/network/membership/index.ts';
import { mean } from '../mean.ts';
import { evaluationPoints, type Point } from './curve.ts';
import { evaluate, withLearner } from './data.ts';
import { Fleet, type FleetOptions } from './fleet.ts';
import { monotonicMs } from './messages.ts';

/** A training run by one trainer, by Flower or by a fleet. */
export interface TrainOptions extends Pick<FleetOptions, 'validators' | 'folder' | 'mounts' | 'signal'> {
  readonly model: TrainingModel;
  /** Number of updates of each participant. */
  readonly updates: number;
  /** Whether the last participant is throttled. The result is then that of the others. */
  readonly hasStraggler: boolean;
}

export interface TrainResult {
  /** Final accuracy on the test set, 0..1. Of a fleet: the mean of its validators. */
  readonly accuracy: number;
  /** From the start of training to the last update. */
  readonly seconds: number;
  /** Size of all sent models. */
  readonly bytes: number;
  readonly curve: readonly Point[];
}

/** Trains with validators in separate processes. */
export async function trainFleet(options: TrainOptions): Promise<TrainResult> {
  const { model, validators, updates, hasStraggler, mounts, signal } = options;
  const points = evaluationPoints(updates);
  const measured = hasStraggler ? validators - 1 : validators;
  await using fleet = await Fleet.start({ ...options, recorded: (validator) => (validator < measured ? points : []) });
  const started = monotonicMs();
  fleet.go(updates);
  {
    using _ = hasStraggler ? fleet.throttleLast() : undefined;
    await fleet.finished(measured);
  }
  const bytes = await fleet.sentBytes();
  await fleet.stop();

  const recordings = fleet.recordings().slice(0, measured);
  const snapshots = recordings.flatMap((recording) => recording.snapshots);
  const accuracies = (await evaluate(model, snapshots, mounts, signal)).map(({ accuracy }) => accuracy);
  // A point counts when the last of the validators has reached it, as a round of Flower does.
  const curve = points.map((update, nth) => ({
    seconds: (Math.max(...recordings.map(({ times }) => times[update - 1] ?? Number.NaN)) - started) / 1000,
    accuracy: mean(accuracies.filter((_, at) => at % points.length === nth)),
  }));
  return resultOf(curve, bytes);
}

/** Trains on all rows without pauses, for as many mini-batches as a whole fleet. The time of evaluations is not counted. */
export function trainAlone({ model, validators, updates, mounts, signal }: TrainOptions): Promise<TrainResult> {
  return withLearner(model, mounts, signal, async (learner) => {
    const curve: Point[] = [];
    let [done, seconds] = [0, 0];
    for (const point of evaluationPoints(validators * updates)) {
      signal.throwIfAborted();
      const started = monotonicMs();
      for (; done < point; done++) await learner.update();
      seconds += (monotonicMs() - started) / 1000;
      curve.push({ seconds, accuracy: (await learner.evaluate()).accuracy });
    }
    return resultOf(curve, 0);
  });
}

/** The result of a training run that ends with the last point of its curve. */
export function resultOf(curve: readonly Point[], bytes: number): TrainResult {
  const last = curve.at(-1);
  if (last === undefined) throw new RangeError('The learning curve has no points.');
  return { accuracy: last.accuracy, seconds: last.seconds, bytes, curve };
}
