import type { FigureName } from '../figures.ts';
import { NetworkTask } from '../networks.ts';
import { modelOf, type Training } from '../processes/runs.ts';
import type { Partition } from '../tables.ts';
import { TASKS } from '../tasks.ts';

/** A model, and the error on the held-out rows that one trainer and fleets are to reach with it. */
export interface Race extends Pick<Training, 'task' | 'preset'> {
  readonly target: number;
  /** How many seeds are run in the simulation. */
  readonly seeds: number;
  /** Milliseconds between exchanges that leave eight validators on two cores idle most of the time. */
  readonly wait: number;
}

export const RACES = {
  speedup: { task: 'digits', preset: 'mlp', target: 0.04, seeds: 15, wait: 200 },
  cnn_speedup: { task: 'digits', preset: 'cnn', target: 0.04, seeds: 9, wait: 250 },
  mnist_speedup: { task: 'mnist', preset: 'mlp', target: 0.07, seeds: 9, wait: 250 },
  mnist_cnn_speedup: { task: 'mnist', preset: 'cnn', target: 0.04, seeds: 3, wait: 400 },
  flights_speedup: { task: 'flights', preset: 'mlp', target: 0.22, seeds: 9, wait: 200 },
} as const satisfies Readonly<Record<string, Race>>;
export type RaceName = keyof typeof RACES;

/** Who takes part in a race. */
export interface Entrant {
  readonly validators: number;
  readonly partition: Partition;
  /** Mini-batches between two exchanges. */
  readonly localSteps: number;
  /** Number of validators to which each model is sent. */
  readonly fanout: number;
  /**
   * Whether training takes all the time between two exchanges. Validators that pause mostly train one after another, each from the result of
   * the one before. Busy ones train at the same time, and gain less from each other.
   */
  readonly isBusy?: boolean;
}

export const LONE: Entrant = { validators: 1, partition: 'iid', localSteps: 1, fanout: 1 };

/** With parts by label, judging a model takes several times as long, so fewer are sent. */
export const FLEETS: readonly Entrant[] = [
  { validators: 8, partition: 'iid', localSteps: 1, fanout: 4 },
  { validators: 8, partition: 'iid', localSteps: 1, fanout: 4, isBusy: true },
  { validators: 16, partition: 'iid', localSteps: 1, fanout: 4 },
  { validators: 8, partition: 'byLabel', localSteps: 2, fanout: 3 },
  { validators: 16, partition: 'byLabel', localSteps: 2, fanout: 3 },
];

/** After so many mini-batches of each validator, the target counts as not reached. */
export const MOST_BATCHES = 600;

export const figureOf = (race: RaceName, { validators, partition, isBusy }: Entrant): `${RaceName}_${string}` =>
  `${race}_${validators}${partition === 'iid' ? '' : '_by_label'}${isBusy ? '_busy' : ''}`;

export const figuresOf = (race: RaceName): readonly FigureName[] => FLEETS.map((fleet) => figureOf(race, fleet));

/** @param only names of races and figures; empty for all */
export const chosenFleets = (race: RaceName, only: ReadonlySet<string>): readonly Entrant[] =>
  FLEETS.filter((fleet) => only.size === 0 || only.has(race) || only.has(figureOf(race, fleet)));

export const loadTask = (race: Race): Promise<NetworkTask> =>
  NetworkTask.load(modelOf({ ...race, partition: 'iid' }).spec, TASKS[race.task].read());
