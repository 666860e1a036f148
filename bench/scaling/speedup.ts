/** How much sooner a fleet certifies the loss that one validator certifies after a number of rows. */
import type { TrainingModel } from '../../src/network/membership/index.ts';
import { grid, median } from '../figures.ts';
import { uidOf } from '../learning/processes/runs.ts';
import type { Context } from '../models/context.ts';
import type { LanguageTask } from '../models/language-task.ts';
import { modelOf } from '../models/stage.ts';
import { USES } from './machine.ts';
import { TASK_PRICES } from './prices.ts';
import { ALONE, fieldsOf, RUNS, type Run, TASKS, type TaskName, type Tuning } from './runs.ts';
import { type Certified, simulate } from './simulate.ts';

/** A fleet gives up after this many times the rows of one validator. */
const MAX_ROWS = 3;
/** Evaluating a version takes long, and none with fewer rows has come near the target. */
const MIN_ROWS = 0.7;
/** It ends a run in which nothing is certified. No row is as expensive as this many tokens. */
const MAX_ROW_TOKENS = 500;

export interface Series {
  readonly context: Context;
  readonly name: TaskName;
  readonly task: LanguageTask;
  /** A folder for the converted weights of the base. */
  readonly cache: string;
  /** Replaces the saved settings of the runs that are asked for. */
  readonly tuning: Partial<Tuning>;
}

/** The certificate that ended a run, and the loss of the best version on rows that no validator has. */
export interface Outcome extends Omit<Certified, 'best'> {
  readonly loss: number;
  /** The rows in the weights that had just reached the target, interpolated between two versions. */
  readonly neededRows: number;
}

export const keyOf = (task: TaskName, run: string, seed: number): string => `${task}-${run}-seed-${seed}`;

export function modelFor({ name, task, tuning }: Series, run: Run, seed: number): TrainingModel {
  const { learning, ...others } = fieldsOf(run, { ...TASKS[name].tuning(run), ...tuning });
  return { ...modelOf({ ...task.spec(learning), ...others }), uid: uidOf(seed) } as TrainingModel;
}

/** @param target undefined for the validator that sets it */
export async function race(series: Series, run: Run, seed: number, target?: number): Promise<Outcome> {
  const { name, task, cache } = series;
  const [{ rows }, prices] = [TASKS[name], TASK_PRICES[name]];
  const model = modelFor(series, run, seed);
  const curve: { readonly rows: number; readonly loss: number }[] = [];
  const last = await simulate({
    ...{ ...run, task, prices, cache, model },
    maxSeconds: (MAX_ROWS * rows * MAX_ROW_TOKENS * prices.trainedToken) / 1000 / run.size,
    isOver(certified) {
      if (certified.rows < (target === undefined ? 1 : MIN_ROWS) * rows) return false;
      const loss = task.lossOf(certified.best);
      curve.push({ rows: certified.age * model.spec.learning.batchSize * run.size, loss });
      series.context.log(
        `version ${certified.age} after ${certified.seconds.toFixed(1)} s has a loss of ${loss.toFixed(4)}`,
      );
      return target === undefined || loss <= target || certified.rows >= MAX_ROWS * rows;
    },
  });
  if (last === undefined) throw new Error('The time ran out without a certificate.');
  const { best: _, ...outcome } = last;
  const [before, { rows: reached = 0, loss = Number.NaN } = {}] = [curve.at(-2), curve.at(-1)];
  if (before === undefined || target === undefined) return { ...outcome, loss, neededRows: reached };
  const share = (before.loss - target) / (before.loss - loss);
  return { ...outcome, loss, neededRows: before.rows + share * (reached - before.rows) };
}

/** Saves the outcome of each run. The validator alone runs first, unless its outcome is saved. */
export async function raceAll(series: Series, runs: readonly string[], seed: number): Promise<void> {
  const { context, name } = series;
  const key = keyOf(name, 'alone', seed);
  if (runs.includes('alone')) await context.measure(key, () => race(series, ALONE, seed));
  else if (context.saved(key) === undefined)
    await context.measure(key, () => race({ ...series, tuning: {} }, ALONE, seed));
  const target = context.saved<Outcome>(key)?.loss ?? Number.NaN;
  for (const [run, settings] of Object.entries(RUNS).filter(([one]) => runs.includes(one)))
    await context.measure(keyOf(name, run, seed), () => race(series, settings, seed, target));
}

/** Has all saved outcomes of these seeds. */
export function speedupTable(context: Context, name: TaskName, seeds: readonly number[]): string {
  const lines = ['alone', ...Object.keys(RUNS)].flatMap((run) => {
    const results = seeds.flatMap((seed) => {
      const [alone, own] = ['alone', run].map((one) => context.saved<Outcome>(keyOf(name, one, seed)));
      if (alone === undefined || own === undefined) return [];
      return {
        ...own,
        rows: own.rows / alone.rows,
        neededRows: own.neededRows / alone.neededRows,
        speedup: own.loss <= alone.loss ? alone.seconds / own.seconds : 0,
      };
    });
    if (results.length === 0) return [];
    const middle = (of: (result: (typeof results)[number]) => number, digits: number): string =>
      median(results.map(of)).toFixed(digits);
    const waiting = ({ shares }: Outcome): number => Math.max(0, 1 - USES.reduce((sum, use) => sum + shares[use], 0));
    return [
      [
        run,
        middle(({ seconds }) => seconds, 1),
        middle(({ speedup }) => speedup, 2),
        results.map(({ speedup }) => (speedup === 0 ? 'missed' : speedup.toFixed(2))).join(', '),
        middle(({ neededRows }) => neededRows, 2),
        middle(({ rows }) => rows, 2),
        ...USES.map((use) => `${middle(({ shares }) => 100 * shares[use], 0)} %`),
        `${middle((one) => 100 * waiting(one), 0)} %`,
        middle(({ bytes, seconds }) => bytes / seconds / 1e6, 1),
      ],
    ];
  });
  const head = ['run', 'seconds', 'speedup', 'by seed', 'rows needed', 'rows trained', ...USES, 'waiting', 'MB/s each'];
  return `Task ${name}, medians.\n\n${grid(head, lines)}`;
}
