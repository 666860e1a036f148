import { secondsToReach } from './curve.ts';
import type { ProcessFlags } from './flags.ts';
import { trainFlower } from './flower.ts';
import { Folders } from './folders.ts';
import { type Comparison, figuresOf, progressLine, type Results, SYSTEMS, type System } from './report.ts';
import { modelOf, nameOf, runOf } from './runs.ts';
import { trainAlone, trainFleet } from './train.ts';

const TRAINERS = { alone: trainAlone, flower: trainFlower, fleet: trainFleet } as const;
/** The run that is repeated with a straggler. */
const STRAGGLER_RUN = 'mnist/mlp/iid';

export interface CompareOptions extends ProcessFlags {
  readonly validators: number;
  /** The first seed. */
  readonly seed: number;
  /** Names of the selected parts and figures. Empty for all. */
  readonly only: ReadonlySet<string>;
  readonly log: (line: string) => void;
}

const noResults = (): Results => ({ alone: [], flower: [], fleet: [] });

/**
 * Trains each run with one trainer, with Flower and with a fleet, one after another. Each seed has other initial weights and another test
 * set. All runs of a seed come before the next seed, so the time limit costs seeds and not runs. A failure sets the exit code to 1.
 */
export async function compare(options: CompareOptions): Promise<readonly Comparison[]> {
  const { validators, only, seed: first, seeds, minutes, isWithFlower, log } = options;
  const signal = AbortSignal.timeout(minutes * 60_000);
  const started = performance.now();
  using folders = new Folders(options.folder);
  const isAll = only.size === 0 || only.has('processes');
  const comparisons = options.runs
    .map((name) => runOf(name, options.overrides))
    .filter((run) => isAll || figuresOf(run).some((name) => only.has(name)))
    .map((run): Comparison => ({ run, validators, results: noResults(), withStraggler: noResults() }));
  const systems = SYSTEMS.filter((system) => isWithFlower || system !== 'flower');

  async function measure(comparison: Comparison, system: System, seed: number, hasStraggler: boolean): Promise<void> {
    const { run, results, withStraggler } = comparison;
    const name = `seed ${seed}, ${nameOf(run)}, ${system}${hasStraggler ? ' with a straggler' : ''}`;
    if (signal.aborted) return;
    try {
      const { curve, ...end } = await TRAINERS[system]({
        model: modelOf({ ...run, seed, splitSeed: seed }),
        validators,
        updates: run.updates,
        hasStraggler,
        ...folders.next(run.task),
        signal,
      });
      const result = { ...end, secondsToTarget: secondsToReach(run.target, curve) };
      (hasStraggler ? withStraggler : results)[system].push(result);
      log(`  [${((performance.now() - started) / 1000).toFixed(0)} s] ${name}: ${progressLine(result)}`);
    } catch (error) {
      process.exitCode = 1;
      log(`  ${name} failed: ${signal.aborted ? `${minutes} minutes have passed; raise --minutes.` : String(error)}`);
    }
  }

  for (let seed = first; seed < first + seeds; seed++) {
    for (const comparison of comparisons) {
      for (const system of systems) await measure(comparison, system, seed, false);
      if (!isAll || validators < 2 || nameOf(comparison.run) !== STRAGGLER_RUN) continue;
      for (const system of systems) if (system !== 'alone') await measure(comparison, system, seed, true);
    }
  }
  return comparisons;
}
