import type { Logger } from 'pino';
import { everyAgeOf, judgeTarget, type MetricName, meets, metricOf, type TargetState } from '../../api/index.ts';
import type { TrainingModel } from '../../network/membership/index.ts';
import type { ModelReport, Report } from '../../network/overlay/index.ts';
import type { TrainingGate, TrainingState } from '../training-gate.ts';
import type { ModelTask } from './model-task.ts';
import type { SameData } from './same-data.ts';

export interface TrainingPauseOptions {
  /** This validator's peer id. */
  readonly self: string;
  /** The trainers of a model, this one included. */
  readonly members: (uid: string) => readonly string[];
  /** The last report of another validator. */
  readonly report: (peer: string) => Pick<Report, 'models'> | undefined;
  readonly tasks: () => readonly (Pick<ModelTask, 'model' | 'progress'> & {
    readonly firstGeneration?: number;
    readonly sameData?: Pick<SameData, 'digest'>;
  })[];
  /** Age of the newest certified version of a model; undefined if there is none, or if it is lost. */
  readonly certifiedAge: (uid: string) => number | undefined;
  /** The best version of a model; undefined if versions are not compared. */
  readonly best?: (model: TrainingModel) => ModelReport['best'];
  /** Milliseconds, never going back. */
  readonly monotonic: () => number;
  readonly log: Logger;
}

interface Judged {
  readonly generation: number;
  /** The data that were measured on. */
  readonly data: string;
  readonly target: string;
  readonly standing: TargetState;
  /** Age of the model when the target was reached. */
  readonly reachedAge: number | undefined;
  readonly isPaused: boolean;
}

/**
 * Decides which models are not trained for now (`learning.stopAtTarget`). Training is paused while
 *
 * - every validator has reached the target, by its reports and by this validator's own measurement, and
 * - a version was certified since the target was reached, or the best version reaches it. Where versions are not compared, one that
 *   is at most `everyAge` updates older than the youngest model will do. Otherwise users would get a worse model than was measured.
 *
 * Each validator decides for itself. A member that reports a wrong accuracy can keep the others training, but cannot pause one
 * that has not reached the target.
 */
export class TrainingPause implements TrainingGate {
  readonly #options: TrainingPauseOptions;
  readonly #standings = new Map<string, Judged>();

  constructor(options: TrainingPauseOptions) {
    this.#options = options;
  }

  state(uid: string): TrainingState {
    return this.#standings.get(uid)?.isPaused ? 'paused' : 'train';
  }

  /** Whether training is paused at the target of this spec. Until the next look, `state` can still be about an earlier one. */
  isAtTarget({ uid, generation }: TrainingModel): boolean {
    const judged = this.#standings.get(uid);
    return judged?.isPaused === true && judged.generation === generation;
  }

  /** Decides again for all models. */
  look(): void {
    const { tasks, certifiedAge, monotonic, log } = this.#options;
    const all = tasks();
    const uids = new Set(all.map(({ model }) => model.uid));
    for (const uid of this.#standings.keys()) if (!uids.has(uid)) this.#standings.delete(uid);
    for (const { model, progress, sameData, firstGeneration = model.generation } of all) {
      const { target, stopAtTarget } = model.spec.learning;
      if (target === undefined || stopAtTarget !== true) {
        this.#standings.delete(model.uid);
        continue;
      }
      const named = `${target.metric} ${target.value}`;
      const last = this.#standings.get(model.uid);
      const data = JSON.stringify([model.spec.data, model.spec.code, sameData?.digest]);
      const onSameData = last?.data === data ? last : undefined;
      const before = onSameData?.target === named ? onSameData : undefined;
      const standing = judgeTarget(
        target,
        before?.standing,
        this.#values(model.uid, firstGeneration, metricOf(progress, target.metric), target.metric),
        monotonic(),
      );
      const certified = certifiedAge(model.uid);
      const youngest = Math.min(progress.age, ...this.#ages(model));
      const reachedAge = standing.reached ? (before?.reachedAge ?? progress.age) : undefined;
      const best = this.#options.best?.(model);
      const isGoodEnough =
        best === undefined
          ? youngest < (certified ?? 0) + everyAgeOf(model.spec)
          : meets(target, best.metrics?.[target.metric]);
      const isFetchable = (since: number): boolean => isGoodEnough || (certified ?? 0) >= since;
      const isPaused =
        reachedAge !== undefined &&
        certified !== undefined &&
        (onSameData?.isPaused === true || isFetchable(reachedAge));
      this.#standings.set(model.uid, {
        generation: model.generation,
        data,
        target: named,
        standing,
        reachedAge,
        isPaused,
      });
      if (isPaused === (last?.isPaused ?? false)) continue;
      log.info(
        { model: model.name, target: named, age: progress.age },
        isPaused ? 'training is paused: the target is reached' : 'training is resumed',
      );
    }
  }

  /** Ages of the model at the others, if they report one. */
  #ages({ uid }: TrainingModel): readonly number[] {
    const { self, members, report } = this.#options;
    return members(uid).flatMap((peer) =>
      peer === self ? [] : (report(peer)?.models.find((model) => model.uid === uid)?.age ?? []),
    );
  }

  /** @param generation reports about earlier ones do not count */
  #values(
    uid: string,
    generation: number,
    own: number | undefined,
    metric: MetricName,
  ): readonly (number | null | undefined)[] {
    const { self, members, report } = this.#options;
    const isCurrent = (model: ModelReport): boolean =>
      model.uid === uid && (model.generation ?? generation) >= generation;
    return members(uid).map((peer) => (peer === self ? own : metricOf(report(peer)?.models.find(isCurrent), metric)));
  }
}
