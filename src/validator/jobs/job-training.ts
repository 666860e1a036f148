import type { Logger } from 'pino';
import { everyAgeOf, settingsOf } from '../../api/index.ts';
import { type Charter, type CharterJob, jobOf, type TrainingModel } from '../../network/membership/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { ModelTask } from '../learn/model-task.ts';
import type { ChainFollower } from '../settlement/follow-chain.ts';
import type { WorkEvents } from '../settlement/work-events.ts';
import type { Exchanging, TrainingGate, TrainingState } from '../training-gate.ts';
import { JobPace, type Pace } from './job-pace.ts';

type Task = Pick<ModelTask, 'model' | 'progress' | 'learner'>;

export interface JobTrainingOptions {
  readonly charter: () => Charter | undefined;
  readonly tasks: () => readonly Task[];
  /** What the other voters that are not convicted report of a model. */
  readonly colleagues: (uid: string) => readonly (ModelReport & { readonly peerId: string })[];
  /** Whether these voters have more than a third of the weight, so that one of them is honest. */
  readonly hasHonest?: (peers: readonly string[]) => boolean;
  readonly work: WorkEvents;
  /** Undefined for a role that makes no statements. */
  readonly settlement: Pick<ChainFollower, 'partOf'> | undefined;
  /** Has the last weights certified at this height, which no update will reach. */
  readonly certifyAt: (uid: string, height: number) => void;
  /** Unix milliseconds. */
  readonly now: () => number;
  readonly log: Logger;
}

/** Decides when the models of jobs are trained: only while the work is paid. */
export class JobTraining implements TrainingGate {
  readonly #options: JobTrainingOptions;
  readonly #jobs = new Map<string, { readonly steps: JobPace; logged: Pace }>();

  constructor(options: JobTrainingOptions) {
    this.#options = options;
  }

  state(uid: string): TrainingState {
    return this.#paceOf(uid) === 'training' ? 'train' : 'paused';
  }

  /** A validator that only follows the others says that it is done, or they would follow each other for ever. */
  isDone(uid: string): boolean {
    return jobOf(this.#options.charter() ?? {}, uid)?.isPaused === true || this.#paceOf(uid) === 'finished';
  }

  isOver(uid: string): boolean {
    return jobOf(this.#options.charter() ?? {}, uid)?.isClosed === true;
  }

  /** Counts the own updates, and with `pay: gain` measures what the models of others do to the loss. */
  meter(model: TrainingModel, learner: Exchanging): Exchanging {
    const { charter, work } = this.#options;
    return {
      message: (way) => learner.message(way),
      merge: async (bytes, sender) => {
        if (sender?.peer === undefined || jobOf(charter() ?? {}, model.uid)?.pay !== 'gain')
          return learner.merge(bytes, sender);
        const outcome = await learner.merge(bytes, { ...sender, isMeasured: true });
        if (outcome.losses !== undefined) work.emit('merged', model.uid, sender.peer, outcome.losses);
        return outcome;
      },
      update: async (leased) => {
        const result = await learner.update(leased);
        this.#count(model, result.isUnclaimed === true);
        return result;
      },
    };
  }

  #count({ uid, spec }: TrainingModel, isUnclaimed: boolean): void {
    const charter = this.#options.charter();
    if (charter?.chain === undefined || jobOf(charter, uid) === undefined) return;
    const { localSteps } = settingsOf(spec);
    const [{ steps }, at] = [this.#stateOf(uid), { chain: charter.chain, now: this.#options.now() }];
    if (isUnclaimed) {
      steps.countUnclaimed(localSteps, at);
      return;
    }
    steps.count(localSteps, at);
    this.#options.work.emit('trained', uid, localSteps);
  }

  /** Opens a last height for each job that is finished. To be called regularly. */
  look(): void {
    const { tasks, colleagues, certifyAt, log } = this.#options;
    for (const uid of this.#jobs.keys()) if (!tasks().some(({ model }) => model.uid === uid)) this.#jobs.delete(uid);
    for (const { model, progress, learner } of tasks()) {
      const pace = this.#paceOf(model.uid);
      const state = this.#jobs.get(model.uid);
      if (state !== undefined && state.logged !== pace) {
        state.logged = pace;
        log.info({ model: model.name, age: progress.age, pace }, 'the pace of a job has changed');
      }
      if (pace !== 'finished' || learner === undefined) continue;
      // All should open the same height, but nobody may push it far.
      const everyAge = everyAgeOf(model.spec);
      const oldest = Math.max(progress.age, ...colleagues(model.uid).map(({ age }) => age));
      certifyAt(model.uid, Math.ceil(Math.min(oldest, progress.age + everyAge) / everyAge) * everyAge);
    }
  }

  /**
   * While its operator cannot read the chain, a validator does not learn that a job has resumed. Work of more than a third would cost it
   * its bond, so it follows them.
   */
  #isPaused({ isPaused, isClosed, bonded }: CharterJob, uid: string): boolean {
    const { colleagues, hasHonest } = this.#options;
    if (!isPaused || isClosed || bonded.length === 0) return isPaused;
    const working = colleagues(uid).filter(({ metrics, isDone }) => metrics !== undefined && isDone !== true);
    return hasHonest?.(working.map(({ peerId }) => peerId)) !== true;
  }

  #paceOf(uid: string): Pace {
    const { tasks, colleagues, settlement, now } = this.#options;
    const charter = this.#options.charter();
    const job = charter && jobOf(charter, uid);
    if (charter?.chain === undefined || job === undefined) return 'training';
    const isAudited = job.pay === 'audits';
    // Metrics show that a validator has loaded the model. Before that, it can neither train nor audit.
    const working = colleagues(uid).filter(({ metrics, unaudited }) => metrics && !(isAudited && unaudited));
    const workers = 1 + working.length;
    const part = settlement?.partOf(
      job,
      working.map(({ peerId }) => peerId),
    );
    const followed = { ...job, isPaused: this.#isPaused(job, uid) };
    const pace = this.#stateOf(uid).steps.of({ chain: charter.chain, job: followed, workers, part, now: now() });
    const audit = tasks().find(({ model }) => model.uid === uid)?.learner?.audit;
    // Work that nobody measures is not paid.
    const isPaid = workers > 1 && !(isAudited && audit !== undefined && 'unaudited' in audit);
    return pace === 'training' && !isPaid ? 'resting' : pace;
  }

  #stateOf(uid: string) {
    const state = this.#jobs.get(uid) ?? { steps: new JobPace(), logged: 'training' };
    this.#jobs.set(uid, state);
    return state;
  }
}
