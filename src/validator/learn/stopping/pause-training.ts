import type { Logger } from 'pino';
import type { TrainingModel } from '../../../network/membership/index.ts';
import type { ModelReport } from '../../../network/overlay/index.ts';
import type { TrainingGate, TrainingState } from '../../training-gate.ts';
import type { ModelTask } from '../model-task.ts';
import type { TrainingRun } from '../run/training-run.ts';
import { type Outcome, ownVerdict, stateAtTarget, type TargetFacts } from './target-verdict.ts';

type Task = Pick<ModelTask, 'model' | 'progress' | 'run' | 'isResuming' | 'firstGeneration'>;

export interface TrainingPauseOptions {
  readonly tasks: { get(uid: string): Task | undefined; list(): readonly Task[] };
  /** What each other trainer has lately reported of a model. */
  readonly others: (uid: string) => readonly (ModelReport | undefined)[];
  readonly outcome: (model: TrainingModel) => Outcome;
  /** Age of the newest certified version of a model, or 0. */
  readonly certifiedAge: (uid: string) => number;
  /** Called when the report has changed. */
  readonly onChange: () => void;
  readonly log: Logger;
}

interface Judged {
  readonly state: TrainingState;
  /** The last verdict. It stands while a newer version is measured. */
  readonly meetsTarget: boolean | undefined;
}

/** The gate of `learning.stopAtTarget`. It gathers the facts for target-verdict.ts. */
export class TrainingPause implements TrainingGate {
  readonly #options: TrainingPauseOptions;
  /** Each learner has a run of its own, so nothing is carried over to other data or another target. */
  readonly #judged = new WeakMap<TrainingRun, Judged>();

  constructor(options: TrainingPauseOptions) {
    this.#options = options;
  }

  state(uid: string): TrainingState {
    return this.#of(uid)?.state ?? 'train';
  }

  report(uid: string): Pick<ModelReport, 'isAtTarget' | 'meetsTarget'> {
    const { state, meetsTarget } = this.#of(uid) ?? {};
    return { ...(state === 'paused' && { isAtTarget: true }), ...(meetsTarget !== undefined && { meetsTarget }) };
  }

  /** Decides again for all models. */
  look(): void {
    for (const task of this.#options.tasks.list()) this.#judge(task);
  }

  /** A new learner is judged at once, or it would train until the next look. */
  #of(uid: string): Judged | undefined {
    const task = this.#options.tasks.get(uid);
    return task?.run && (this.#judged.get(task.run) ?? this.#judge(task));
  }

  #judge({ model, run, progress, isResuming, firstGeneration }: Task): Judged | undefined {
    const { others, outcome, certifiedAge, onChange, log } = this.#options;
    const { uid, spec } = model;
    const { target, stopAtTarget } = spec.learning;
    if (run === undefined || target === undefined || stopAtTarget !== true) return undefined;
    const before = this.#judged.get(run);
    const facts: TargetFacts = {
      ...{ spec, target, progress, isResuming },
      outcome: outcome(model),
      wasPaused: before?.state === 'paused',
      certifiedAge: certifiedAge(uid),
      others: others(uid).map((one) => ((one?.generation ?? firstGeneration) >= firstGeneration ? one : undefined)),
    };
    const judged = { state: stateAtTarget(facts), meetsTarget: ownVerdict(facts) ?? before?.meetsTarget };
    this.#judged.set(run, judged);
    if (before !== undefined && (judged.state !== before.state || judged.meetsTarget !== before.meetsTarget))
      onChange();
    if ((judged.state === 'paused') !== facts.wasPaused)
      log.info(
        { model: model.name, target: `${target.metric} ${target.value}`, age: progress.age },
        facts.wasPaused ? 'training is resumed' : 'training is paused: the target is reached',
      );
    return judged;
  }
}
