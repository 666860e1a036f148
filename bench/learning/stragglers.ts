import { grid, row } from '../figures.ts';
import type { Row } from './figures.ts';
import { softmaxError } from './linear.ts';
import type { Settings } from './measures.ts';
import { Fleet, type Straggler } from './simulator.ts';
import { bundled, type Prepared, softmaxes } from './tables.ts';

const STEPS = { localSteps: 4, batchSize: 10, learningRate: 0.3 } as const;
/** A wait is one second. */
const WAITS = 200;
/** Duration of an update in seconds. */
const WORK = 0.2;
const TEN_TIMES_SLOWER: Straggler = { slower: 10 };
const HALF_A_SECOND_AWAY: Straggler = { delay: 0.5 };

/** Results of the validators that are not slow. */
export interface Others {
  /** Steps per second and validator. */
  readonly stepsPerSecond: number;
  readonly error: number;
}

export interface StragglerOptions {
  readonly learning: object;
  readonly seed: number;
  readonly nodes?: number;
  readonly waits?: number;
  /** Whether one validator is ten times slower and another one has a latency of half a second. */
  readonly isSlow: boolean;
}

/** Runs a fleet on Spambase with or without two slow validators, and measures the others. */
export async function besideStragglers(data: Prepared, options: StragglerOptions): Promise<Others> {
  const { learning, seed, nodes = 10, waits = WAITS, isSlow } = options;
  const trainees = softmaxes(data, nodes, 'iid', STEPS);
  const fleet = new Fleet({
    learning: { waitMilliseconds: 1000, ...learning },
    trainees,
    start: new Float32Array(trainees[0]?.layout.size ?? 0),
    seed,
    work: WORK,
    stragglers: isSlow ? { [nodes - 2]: TEN_TIMES_SLOWER, [nodes - 1]: HALF_A_SECOND_AWAY } : {},
  });
  await fleet.run(waits);
  fleet.stop();
  const others = fleet.peers.slice(0, nodes - 2);
  const steps = fleet.steps.slice(0, others.length).reduce((sum, one) => sum + one, 0);
  const errors = others.map(({ participant }) => softmaxError(participant.average, data.table, data.test));
  return {
    stepsPerSecond: steps / others.length / waits,
    error: errors.reduce((sum, error) => sum + error, 0) / errors.length,
  };
}

const STRATEGIES: Readonly<Record<string, object>> = {
  gossip: {},
  outer: { strategy: 'outer' },
  federated: { strategy: 'federated' },
  grouped: { strategy: 'grouped' },
};

/** Measures how slow validators affect the others. */
export async function stragglers({ seed, nodes, log }: Settings): Promise<readonly Row[]> {
  const data = await bundled('spambase');
  const cells: string[][] = [];
  const rows: Row[] = [];
  for (const [name, learning] of Object.entries(STRATEGIES)) {
    const options = { learning, seed, nodes: Math.max(4, Math.min(10, nodes)) };
    const without = await besideStragglers(data, { ...options, isSlow: false });
    const beside = await besideStragglers(data, { ...options, isSlow: true });
    const lost = 1 - beside.stepsPerSecond / without.stepsPerSecond;
    cells.push([
      name,
      without.stepsPerSecond.toFixed(2),
      beside.stepsPerSecond.toFixed(2),
      `${(100 * lost).toFixed(1)} %`,
      without.error.toFixed(3),
      beside.error.toFixed(3),
    ]);
    log(`  ${cells.at(-1)?.join('  ')}`);
    if (name !== 'gossip') continue;
    const detail = `${beside.stepsPerSecond.toFixed(2)} steps a second beside stragglers, ${without.stepsPerSecond.toFixed(2)} without`;
    rows.push(row('straggler_steps_lost', lost, 'share', detail));
    const errors = `${beside.error.toFixed(3)} less ${without.error.toFixed(3)}`;
    rows.push(row('straggler_error_cost', beside.error - without.error, 'error', errors));
  }
  const head = ['the others', 'steps a second', 'beside stragglers', 'lost', 'error', 'beside stragglers'];
  log(grid(head, cells));
  return rows;
}
