import type { Random } from '../../../lib/base/index.ts';
import { allFinite } from '../../../lib/codec/index.ts';
import { type Examples, ModelError } from '../../data/index.ts';
import type { LocalModel } from '../exchange/strategy.ts';
import type { Trainee } from '../exchange/trainee.ts';
import type { Layout } from '../model/weight-layout.ts';
import type { Sender } from '../types.ts';
import { MeanChange, OuterOptimizer } from './outer-step.ts';
import { maxRowsOf, readResult, type TaskStart, writeBatches, writeStart } from './task-format.ts';
import { fitPlan, packRows, type TaskSize, taskSizeOf } from './task-rows.ts';
import type { Round, RoundOutcome, RoundPlan, TaskResult, TaskSetup } from './types.ts';

/** After this many rounds without an outer step, the host is a validator like any other. */
const LEAD_ROUNDS = 4;

/** Whether `next` has a clearly higher loss than `own`. @param trained the rows of the host's own task */
export type LossCheck = (next: Float32Array, own: Float32Array, trained: number) => boolean;

export interface RoundsOptions {
  readonly setup: TaskSetup;
  readonly layout: Layout;
  readonly columns: number;
  readonly batchSize: number;
  readonly localSteps: number;
  readonly random: Random;
  /** The weights in training. */
  readonly own: Readonly<LocalModel>;
  /** Replaces them, and adds steps to their age. */
  readonly advance: (weights: Float32Array, steps: number) => void;
  readonly state: () => Pick<TaskStart, 'optimizer' | 'past'>;
  /** Takes steps with the optimizer of a task. */
  readonly asTask: <T>(train: () => T) => T;
  readonly validators: () => number;
  /** Tasks count steps from this age, as the learning rate does. Default: 0. */
  readonly firstAge?: () => number;
  /** Infinite without `learning.epochs`. */
  readonly lastAge: () => number;
  readonly nextRow: () => Examples;
  readonly isWorse: LossCheck;
}

/** The host's side of training with workers. See RoundHost. */
export class Rounds {
  readonly setup: TaskSetup;
  readonly #options: RoundsOptions;
  readonly #outer: OuterOptimizer;
  /** `change` and `steps` are those of the host's own training, without merges. */
  #open: { readonly tasks: readonly TaskSize[]; readonly change: Float32Array; steps: number } | undefined;
  /** The rows of the last applied round as a multiple of the host's, and for how many more steps that counts. */
  #lead = { trainers: 1, steps: 0 };

  constructor(options: RoundsOptions) {
    this.setup = options.setup;
    this.#options = options;
    this.#outer = new OuterOptimizer(options.layout);
  }

  /** Lets another validator count as one of the host's trainers. With an equal share, it would average the workers' gain away. */
  weigh(sender: Sender = { relation: 'peer', trust: 1 }): Sender {
    return this.#lead.steps > 0 ? { ...sender, trust: sender.trust / this.#lead.trainers } : sender;
  }

  open(plan: RoundPlan): Round | undefined {
    const { own, layout, columns, batchSize, localSteps, lastAge, validators, random, nextRow } = this.#options;
    if (!Number.isSafeInteger(plan.updates) || ![plan.updates, ...plan.shares].every((value) => value > 0))
      throw new RangeError('A round needs a whole number of updates, and shares above 0.');
    this.#open = undefined;
    const room = maxRowsOf(columns) / (batchSize * localSteps);
    if (room < 1) throw new ModelError('An update is too large for a task. Lower learning.batchSize or localSteps.');
    const { shares, updates: fitting } = fitPlan(plan, room);
    const speed = 1 + shares.reduce((sum, share) => sum + share, 0) / validators();
    const left = Math.ceil((lastAge() - own.age) / localSteps / speed);
    const updates = Math.min(fitting, left);
    if (updates < 1) return undefined;

    const steps = updates * localSteps;
    const sizes = shares.map((share) => taskSizeOf(share, steps, batchSize));
    const age = Math.max(0, own.age - (this.#options.firstAge?.() ?? 0));
    const start = writeStart({ age, validators: validators(), weights: own.flat, ...this.#options.state() });
    this.#open = { tasks: sizes, change: new Float32Array(layout.size), steps: 0 };
    const tasks = sizes.map((size) => {
      const seed = Math.floor(random() * 2 ** 32);
      const batches = writeBatches({ seed, steps: size.steps, ...packRows(size.rows, columns, nextRow) });
      return { ...size, share: size.rows / (steps * batchSize), start, batches };
    });
    return { updates, tasks };
  }

  /** Takes the host's own steps, and records them if a round is open. */
  train(train: Trainee['train'], weights: Float32Array, age: number): ReturnType<Trainee['train']> {
    const round = this.#open;
    this.#lead.steps -= this.#options.localSteps;
    if (round === undefined) return train(weights, age);
    const before = weights.slice();
    const trained = this.#options.asTask(() => train(weights, age));
    addDifference(round.change, weights, before);
    round.steps += trained.steps;
    return trained;
  }

  close(results: readonly TaskResult[]): RoundOutcome {
    const { own, layout, batchSize, isWorse, advance } = this.#options;
    const round = this.#open;
    this.#open = undefined;
    if (round === undefined || round.steps === 0) return { isApplied: false, refused: [] };
    const rows = round.steps * batchSize;
    const mean = new MeanChange(layout, { ...round, rows });
    const refused: RoundOutcome['refused'][number][] = [];
    for (const [task, size] of round.tasks.entries()) {
      const given = results.find((one) => one.task === task);
      const change = given && readResult(given.result, layout.size);
      if (typeof change === 'string') refused.push({ task, reason: change });
      else if (change !== undefined) mean.add({ ...size, change });
    }
    const next = this.#outer.step(mean.flat, 1 + (mean.rows / rows - 1) / this.#options.validators());
    addDifference(next, own.flat, round.change);
    const isApplied = mean.rows > rows && allFinite(next) && !isWorse(next, own.flat, rows);
    if (isApplied) {
      advance(next, this.#stepsOfEpoch(mean.rows - rows));
      this.#lead = { trainers: mean.rows / rows, steps: LEAD_ROUNDS * round.steps };
    } else this.clearMomentum();
    return { isApplied, refused };
  }

  clearMomentum(): void {
    this.#outer.clear();
  }

  /** To be called when the weights are replaced. */
  reset(): void {
    this.#open = undefined;
    this.clearMomentum();
  }

  /** Epochs end at an age, so there the rows of workers must count as steps of the fleet. */
  #stepsOfEpoch(rows: number): number {
    const { own, batchSize, localSteps, validators, lastAge } = this.#options;
    if (!Number.isFinite(lastAge())) return 0;
    const steps = localSteps * Math.round(rows / (batchSize * localSteps * validators()));
    return Math.max(0, Math.min(steps, lastAge() - own.age));
  }
}

function addDifference(sum: Float32Array, a: Float32Array, b: Float32Array): void {
  for (let i = 0; i < sum.length; i++) sum[i] = (sum[i] as number) + ((a[i] as number) - (b[i] as number));
}
