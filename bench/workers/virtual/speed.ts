/** How much sooner a host with workers reaches the loss of one tuned validator, on the virtual clock. */
import { grid } from '../../figures.ts';
import type { Workload } from '../workloads.ts';
import { PRICES } from './prices.ts';
import { type HostPurpose, race } from './race.ts';

/** A run with workers ends after this share of the time of the single validator. */
const MAX_TIME = 0.5;
const PURPOSES: readonly HostPurpose[] = ['training', 'network', 'loss check', 'tasks and mean', 'versions'];

export interface SpeedOptions {
  readonly alone: Workload;
  readonly host: Workload;
  /** The numbers of workers, a run for each. */
  readonly workers: readonly number[];
  readonly seeds: readonly number[];
  /** How long the single validator trains. */
  readonly seconds: number;
}

/** @returns a table */
export async function compareSpeeds(options: SpeedOptions): Promise<string> {
  const rows: string[][] = [];
  const percent = (share = 0): string => `${(100 * share).toFixed(0)} %`;
  for (const seed of options.seeds) {
    const common = { seed, prices: PRICES };
    const alone = await race({ ...common, workload: options.alone, workers: 0, maxSeconds: options.seconds });
    const target = alone.curve.at(-1)?.loss ?? Number.NaN;
    for (const workers of options.workers) {
      const maxSeconds = MAX_TIME * options.seconds;
      const run = await race({ ...common, workload: options.host, workers, maxSeconds, target });
      const [speedup, rowsRatio] = [alone.seconds / run.seconds, run.rowsPerSecond / alone.rowsPerSecond];
      rows.push([
        String(workers),
        String(seed),
        target.toFixed(3),
        ...(speedup > 0
          ? [run.seconds.toFixed(2), speedup.toFixed(2), (rowsRatio / speedup).toFixed(2)]
          : ['not reached', '', '']),
        rowsRatio.toFixed(2),
        percent(run.workersComputing),
        ...PURPOSES.map((purpose) => percent(run.host[purpose])),
        `${run.counts.rounds}, ${run.counts.discarded}`,
        `${run.counts.tasks}, ${run.counts.late}`,
      ]);
      console.error(rows.at(-1)?.join(' | '));
    }
  }
  const head = ['workers', 'seed', 'target', 'seconds', 'speedup', 'rows needed', 'rows a second', 'workers compute'];
  return grid([...head, ...PURPOSES, 'rounds: all, discarded', 'tasks: accepted, late'], rows);
}
