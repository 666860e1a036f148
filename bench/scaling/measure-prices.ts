/** Measures the CPU times of an engine on this machine, for the table in prices.ts. */
import { median, round } from '../figures.ts';
import type { Prices } from './prices.ts';
import { RUNS, type Run, TASKS } from './runs.ts';
import { modelFor, type Series } from './speedup.ts';
import { loadTrainer, type Trainer } from './trainer.ts';

/** Each figure is measured for this long, after as long a time for warming up. */
const MEASURED_MS = 1500;
const MIN_CALLS = 3;

interface Cost {
  readonly milliseconds: number;
  readonly tokens: number;
}

/** The line through the costs of the smallest and the largest batch of the task gives the prices of a step. */
export async function measurePrices(series: Series): Promise<Prices> {
  const { name, task, cache } = series;
  const run = RUNS['gossip-8'] as Run;
  const sizes = [1, 4, 8].map((size) => TASKS[name].tuning({ ...run, size }).batchSize);
  const load = (batchSize: number): Promise<Trainer> =>
    loadTrainer(
      task,
      modelFor({ ...series, tuning: { batchSize, localSteps: 1 } }, run, 1),
      { index: 0, of: 1 },
      cache,
    );
  using small = await load(Math.min(...sizes));
  using large = await load(Math.max(2 * Math.min(...sizes), ...sizes));
  const [few, many] = [costOf(small, () => small.engine.update()), costOf(large, () => large.engine.update())];
  const trainedToken = (many.milliseconds - few.milliseconds) / (many.tokens - few.tokens);
  const validation = costOf(large, () => large.engine.validate());
  const message = small.engine.message() ?? new Uint8Array();
  // Evaluations have their own price.
  const merges = timesOf(small, () => small.engine.merge(message)).filter(({ tokens }) => tokens === 0);
  return {
    step: round(Math.max(0, few.milliseconds - few.tokens * trainedToken)),
    trainedToken: round(trainedToken),
    evaluatedToken: round(validation.milliseconds / validation.tokens),
    encode: round(costOf(small, () => small.engine.message()).milliseconds),
    merge: round(median(merges.map(({ milliseconds }) => milliseconds))),
  };
}

function costOf(trainer: Trainer, call: () => unknown): Cost {
  const times = timesOf(trainer, call);
  const mean = (field: keyof Cost): number => times.reduce((sum, one) => sum + one[field], 0) / times.length;
  return { milliseconds: mean('milliseconds'), tokens: mean('tokens') };
}

function timesOf({ tokens }: Trainer, call: () => unknown): readonly Cost[] {
  const times: Cost[] = [];
  for (let spent = 0; spent < 2 * MEASURED_MS || times.length < 2 * MIN_CALLS; ) {
    const [before, counted] = [process.cpuUsage(), tokens.trained + tokens.evaluated];
    call();
    const { user, system } = process.cpuUsage(before);
    times.push({ milliseconds: (user + system) / 1000, tokens: tokens.trained + tokens.evaluated - counted });
    spent += (user + system) / 1000;
  }
  return times.slice(Math.floor(times.length / 2));
}
