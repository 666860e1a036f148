import { NEUTRAL, trustInModels } from '../../src/network/trust/index.ts';
import { grid } from '../figures.ts';
import type { Row } from './figures.ts';
import { softmaxError } from './linear.ts';
import type { Settings } from './measures.ts';
import { Fleet } from './simulator.ts';
import { bundled, type Prepared, softmaxes } from './tables.ts';

const STEPS = { localSteps: 2, batchSize: 32, learningRate: 0.3 } as const;
const LEARNING = { fanout: 3 } as const;
const HONEST = 10;
const AFTER = [0, 5, 10, 20, 30, 40, 60] as const;

type Trust = typeof trustInModels;

/** Weights a model by the learning reputation of its sender alone, so that a newcomer has full weight. */
const byRating: Trust = (book, peer) => Math.min(1, book.of(peer).learning / NEUTRAL);

export interface NewcomerOptions {
  readonly seed: number;
  readonly trust: Trust;
  /** Exchanges before the newcomer joins. */
  readonly before: number;
}

/** Mean error of a fleet after the last validator has joined, which has the only rows of one class. */
export async function joinedLate(
  data: Prepared,
  { seed, trust, before }: NewcomerOptions,
  waits: readonly number[] = AFTER,
): Promise<readonly number[]> {
  const trainees = softmaxes(data, HONEST, 'byLabel', STEPS);
  const start = new Float32Array(trainees[0]?.layout.size ?? 0);
  const fleet = new Fleet({ learning: LEARNING, partition: 'byLabel', trainees, start, seed, trust });
  const others = fleet.peers.slice(0, -1);
  const last = fleet.peers.at(-1)?.id ?? '';
  const errors: number[] = [];
  fleet.setOnline(last, false);
  await fleet.run(before);
  fleet.setOnline(last, true);
  let passed = 0;
  for (const wait of waits) {
    await fleet.run(wait - passed);
    passed = wait;
    errors.push(meanError(data, others));
  }
  fleet.stop();
  return errors;
}

const meanError = (data: Prepared, peers: Fleet['peers']): number =>
  peers.reduce((sum, { participant }) => sum + softmaxError(participant.average, data.table, data.test), 0) /
  peers.length;

/** Exchanges before the newcomer joins, by which the others have rated each other. */
const BEFORE = 120;

/** Measures how much later a fleet learns what only a newcomer knows, because its models count little at first. */
export async function newcomers({ seed, log }: Settings): Promise<readonly Row[]> {
  const data = await bundled('digits');
  const cells: string[][] = [];
  for (const [name, trust] of [
    ['models of newcomers count fully', byRating],
    ['count little at first (default)', trustInModels],
  ] as const) {
    const errors = await joinedLate(data, { seed, trust, before: BEFORE });
    cells.push([name, ...errors.map((error) => error.toFixed(3))]);
  }
  log(grid(['mean error after exchanges', ...AFTER.map(String)], cells));
  return [];
}
