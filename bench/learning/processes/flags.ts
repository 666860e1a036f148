import { refuse, wholeNumber } from '../../parts.ts';
import { BATCH_SIZE, runOf, USUAL_RUNS } from './runs.ts';

/** Flags of part `processes`, for parseArgs. */
export const PROCESS_FLAGS = {
  runs: { type: 'string', default: USUAL_RUNS.join(',') },
  seeds: { type: 'string' },
  updates: { type: 'string' },
  'local-steps': { type: 'string' },
  seconds: { type: 'string', default: '60' },
  minutes: { type: 'string', default: '30' },
  flower: { type: 'string', default: 'flwr' },
  folder: { type: 'string' },
} as const;

export const PROCESS_HELP = `Of part processes, in which real validators learn on this machine, each in a process of its own (--nodes, default 8):
  --runs NAMES     what they learn, with commas: digits or mnist, mlp or cnn, iid or byLabel
                   (default ${USUAL_RUNS.join(',')})
  --updates N      of each validator, instead of those that the run has (part table: default 200)
  --local-steps N  mini-batches (of ${BATCH_SIZE}) of an update, between two exchanges, instead of those that the run has
  --seeds N        how many seeds are run (default 1; with --real 3)
  --seconds N      how long utilisation_pct is measured, with and without gossip (default 60)
  --minutes N      what is not done by then is not done (default 30)
  --flower none    do not install and run Flower
  --folder FOLDER  where the processes keep their files (default: the folder for temporary files)`;

export interface ProcessFlags {
  /** Names of runs. */
  readonly runs: readonly string[];
  readonly changed: { readonly updates?: number; readonly localSteps?: number };
  readonly seeds?: number;
  readonly seconds: number;
  readonly minutes: number;
  readonly isWithFlower: boolean;
  readonly folder?: string;
}

/** Parses the flags. Exits if one is invalid. */
export function processFlags(
  values: { readonly [flag in keyof typeof PROCESS_FLAGS]?: string | undefined },
): ProcessFlags {
  const number = (flag: keyof typeof PROCESS_FLAGS): number => wholeNumber(flag, values[flag] ?? '');
  const runs = values.runs?.split(',') ?? [];
  for (const name of runs) {
    try {
      runOf(name);
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      refuse(`--runs: ${error.message}`);
    }
  }
  if (values.flower !== 'flwr' && values.flower !== 'none') refuse(`--flower ${values.flower}: give flwr or none.`);
  return {
    runs,
    changed: {
      ...(values.updates === undefined ? {} : { updates: number('updates') }),
      ...(values['local-steps'] === undefined ? {} : { localSteps: number('local-steps') }),
    },
    ...(values.seeds === undefined ? {} : { seeds: number('seeds') }),
    seconds: number('seconds'),
    minutes: number('minutes'),
    isWithFlower: values.flower === 'flwr',
    ...(values.folder === undefined ? {} : { folder: values.folder }),
  };
}
