import { EVALUATED, looksUntil, type Point } from '../curve.ts';
import { judge } from './data.ts';
import { Fleet, type FleetOptions } from './fleet.ts';
import { monotonicMs } from './messages.ts';
import { mean, type Outcome } from './outcome.ts';

const TOLD_EVERY_MILLISECONDS = 20_000;

/** A training in separate processes, by validators or by Flower. */
export interface TrainOptions extends Pick<FleetOptions, 'validators' | 'model' | 'folder' | 'mounts' | 'signal'> {
  /** Of each validator. */
  readonly updates: number;
  readonly tell: (line: string) => void;
}

/** How a training ended, and the way there. */
export interface Trained extends Omit<Outcome, 'secondsToTarget' | 'steps'> {
  readonly curve: readonly Point[];
}

/** Trains a model with validators in separate processes. */
export async function train(options: TrainOptions): Promise<Trained> {
  const { model, updates, mounts, signal, tell } = options;
  const looks = looksUntil(updates);
  await using fleet = await Fleet.start({ ...options, recorded: (validator) => (validator < EVALUATED ? looks : []) });
  const started = monotonicMs();
  fleet.go(updates);
  const progress = setInterval(async () => {
    // If a process has failed, `held` says why.
    const counts = await fleet.counts().catch(() => undefined);
    if (counts !== undefined)
      tell(`    ${mean(counts.map((count) => count.updates)).toFixed(0)} of ${updates} updates`);
  }, TOLD_EVERY_MILLISECONDS);
  const held = await fleet.held().finally(() => clearInterval(progress));
  const bytes = await fleet.sentBytes();
  await fleet.stop();

  const all = fleet.recordings();
  const evaluated = all.slice(0, EVALUATED);
  const snapshots = [...(await fleet.snapshots()), ...evaluated.flatMap((recording) => recording.snapshots)];
  const found = (await judge(model, snapshots, mounts, signal)).map(({ accuracy }) => accuracy);
  const [accuracies, earlier] = [found.slice(0, all.length), found.slice(all.length)];
  const curve = looks.map((update, nth) => {
    const time = mean(evaluated.map(({ times }) => times[update - 1] ?? Number.NaN));
    // Validators differ in speed, so the updates of all are counted.
    const done = mean(all.map(({ times }) => times.filter((end) => end <= time).length));
    return {
      batches: done * model.spec.learning.localSteps,
      seconds: (time - started) / 1000,
      error: 1 - mean(earlier.filter((_, at) => at % looks.length === nth)),
    };
  });
  return { accuracies, seconds: (Math.max(...held.map(({ at }) => at)) - started) / 1000, bytes, curve };
}
