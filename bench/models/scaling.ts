import { availableParallelism } from 'node:os';
import { grid, median } from '../figures.ts';
import type { Context } from './context.ts';
import { type LanguageTask, languageTask, type TaskName } from './language-task.ts';
import { atMarks, type LossPoint, secondsToLoss, sideBySide } from './loss-curve.ts';
import { prepareFleet, type RunOptions, type Trained, trainFlower, trainSynchronously } from './scaling-runs.ts';
import { learningOf, RUNS, type Run, search, TASKS, type Tuning } from './scaling-settings.ts';

export const SCALING_RUNS = ['grid', ...RUNS.map(({ name }) => name)];
/** The rest of the cores is left to the benchmark and the system. */
const USABLE = 0.85;
const MAX_TRIAL_SECONDS = 30;
/** The participants of a run together get at most this many times the time of one validator. */
const MAX_WORK = { tuned: 1, synchronous: 1.5, train: 3, plain: 4, flower: 4 } as const;

export interface ScalingOptions {
  readonly task: TaskName;
  readonly share: number;
  /** The task has defaults for these. */
  readonly minutes: number | undefined;
  readonly seeds: readonly number[] | undefined;
}

interface Result extends Omit<Trained, 'adapters'> {
  readonly curve: readonly LossPoint[];
}

interface Series extends Pick<RunOptions, 'context' | 'task' | 'seconds' | 'share'> {
  readonly name: TaskName;
}

const keyOf = (task: TaskName, run: string, seed = 1): string => `scaling-${task}-${run}-seed-${seed}`;

/** Measures how much sooner fleets reach the perplexity that one validator reaches in a given time. */
export async function scaling(context: Context, options: ScalingOptions): Promise<string> {
  const { task: name, share, minutes, seeds = TASKS[name].seeds } = options;
  if (SCALING_RUNS.some((run) => context.isWanted(run))) {
    using task = await languageTask(context, name);
    const seconds = minutes === undefined ? TASKS[name].cpuSeconds / share : 60 * minutes;
    if (context.isWanted('grid') || (context.isWanted('1') && context.saved(keyOf(name, 'grid')) === undefined))
      await context.measure(keyOf(name, 'grid'), () => tune(context, task, name, seconds * share));
    for (const seed of seeds) await train({ context, task, name, seconds, share }, seed);
  }
  return tableOf(context, name, seeds);
}

/** Trials get equal CPU time, since a row costs less in a larger batch. */
function tune(context: Context, task: LanguageTask, name: TaskName, cpuSeconds: number): Tuning {
  return search(TASKS[name].tuning(1), (tuning) => {
    const started = process.cpuUsage();
    const rounds = task.train(learningOf('tuned', tuning, TASKS[name].roundRows), 1);
    let end = rounds.next().value;
    while (process.cpuUsage(started).user < 1e6 * Math.min(MAX_TRIAL_SECONDS, cpuSeconds)) end = rounds.next().value;
    const loss = task.lossOf(end.tensors);
    context.log(`${JSON.stringify(tuning)}: perplexity ${Math.exp(loss).toFixed(2)} after ${end.rows} rows`);
    return loss;
  });
}

function optionsOf(series: Series, { kind, size, link }: Run, seed: number): RunOptions {
  const { context, name, seconds } = series;
  const { tuning, roundRows } = TASKS[name];
  const tuned = context.saved<Tuning>(keyOf(name, 'grid')) ?? tuning(1);
  // The rate of Adam grows with the square root of the batch.
  const together = { rate: tuned.rate * Math.sqrt(size), batchSize: tuned.batchSize * size };
  const isTuned = kind === 'tuned' || kind === 'synchronous';
  const learning = isTuned ? learningOf(kind, together, roundRows) : learningOf(kind, tuning(size));
  const work = MAX_WORK[kind];
  return { ...series, ...(link && { link }), size, seed, learning, seconds: seconds * Math.min(1, work / size) };
}

async function train(series: Series, seed: number): Promise<void> {
  const { context, task, name, share } = series;
  const start = { seconds: 0, loss: task.lossOf(task.adapterOf()) };
  const measure = (run: Run, trained: (options: RunOptions) => Trained | Promise<Trained>): Promise<void> =>
    context.measure(keyOf(name, run.name, seed), async (): Promise<Result> => {
      const options = optionsOf(series, run, seed);
      const { adapters, ...rest } = await trained(options);
      const marked = atMarks(adapters, options.seconds);
      return {
        ...rest,
        curve: [start, ...marked.map(({ seconds, tensors }) => ({ seconds, loss: task.lossOf(tensors) }))],
      };
    });
  const wanted = (...kinds: Run['kind'][]): Run[] =>
    RUNS.filter((run) => kinds.includes(run.kind) && context.isWanted(run.name));

  for (const group of sideBySide(wanted('tuned', 'train', 'plain'), (USABLE * availableParallelism()) / share)) {
    await using stack = new AsyncDisposableStack();
    context.log(`seed ${seed}: ${group.map(({ title }) => title).join('; ')}`);
    const prepared = group.map((run) => ({ run, fleet: prepareFleet(optionsOf(series, run, seed), stack) }));
    // Starting and evaluating have no limit, so they must not overlap with training.
    await Promise.allSettled(prepared.map(({ fleet }) => fleet));
    const runs = prepared.map(({ run, fleet }) => ({ run, trained: fleet.then((go) => go()) }));
    await Promise.allSettled(runs.map(({ trained }) => trained));
    for (const { run, trained } of runs) await measure(run, () => trained);
  }
  for (const run of wanted('synchronous')) {
    await measure(run, (options) => {
      const single = context.saved<Result>(keyOf(name, '1', seed));
      if (single === undefined) throw new Error('It needs the speed of one validator. Add 1 to --runs.');
      return trainSynchronously(options, single.rowsPerSecond);
    });
  }
  for (const run of wanted('flower')) await measure(run, trainFlower);
}

function tableOf(context: Context, name: TaskName, seeds: readonly number[]): string {
  const resultOf = (run: Run, seed: number): Result | undefined => context.saved(keyOf(name, run.name, seed));
  // A short search may choose badly, so the better of the single validators sets the target.
  const targets = seeds.map((seed) => {
    const points = RUNS.flatMap((run) => (run.size === 1 && resultOf(run, seed)?.curve) || []);
    return { seed, ...(points.sort((a, b) => a.loss - b.loss)[0] ?? { loss: Number.NaN, seconds: Number.NaN }) };
  });
  const shown = (value: number, digits: number): string =>
    Number.isFinite(value) && value > 0 ? value.toFixed(digits) : '-';
  const lines = RUNS.flatMap((run) => {
    const results = targets.flatMap(({ seed, loss, seconds }) => {
      const result = resultOf(run, seed);
      const needed = secondsToLoss(loss, result?.curve ?? []);
      return result ? { ...result, needed, speedup: seconds / needed } : [];
    });
    const middle = (field: Exclude<keyof (typeof results)[number], 'curve'>, digits: number): string =>
      shown(median(results.map((one) => one[field] ?? Number.NaN)), digits);
    const each = results.map(({ speedup }) => shown(speedup, 2)).join(', ');
    const costs = [middle('rowsPerSecond', 2), middle('usedShare', 2), middle('certifiedAge', 0)];
    return results.length === 0 ? [] : [[run.title, middle('needed', 0), middle('speedup', 2), each, ...costs]];
  });
  const head = ['run', 'seconds to the target', 'speedup', 'by seed', 'rows/s each', 'cores each', 'certified age'];
  const best = context.saved<Tuning>(keyOf(name, 'grid'));
  const tuned = best ? ` Tuned: learning rate ${best.rate}, batch size ${best.batchSize}.` : '';
  const perplexities = targets.map(({ loss }) => shown(Math.exp(loss), 2)).join(', ');
  return `Task ${name}, medians. Target perplexity by seed: ${perplexities}.${tuned}\n\n${grid(head, lines)}`;
}
