import { refuse, wholeNumber } from '../../parts.ts';
import { DEFAULT_RUNS, runOf } from './runs.ts';

export const DEFAULT_VALIDATORS = 4;

/** Flags of the parts with real processes, for parseArgs. */
export const PROCESS_FLAGS = {
  runs: { type: 'string', default: DEFAULT_RUNS.join(',') },
  seeds: { type: 'string', default: '1' },
  updates: { type: 'string' },
  'local-steps': { type: 'string' },
  seconds: { type: 'string', default: '60' },
  minutes: { type: 'string', default: '30' },
  flower: { type: 'string', default: 'flwr' },
  folder: { type: 'string' },
} as const;

export const PROCESS_HELP = `Part processes compares one trainer, Flower, and ${DEFAULT_VALIDATORS} validators in separate processes, with default settings. It repeats
mnist/mlp/iid with one slow participant. Its flags, which parts utilisation and table share:
  --runs NAMES     comma-separated runs: digits or mnist, mlp or cnn, iid or byLabel
                   (default ${DEFAULT_RUNS.join(',')})
  --updates N      updates per validator (default 40, byLabel 60, part table 200)
  --local-steps N  mini-batches per update (default: that of a Model)
  --seeds N        number of seeds, beginning with --seed (default 1)
  --seconds N      how long utilisation is measured, with and without gossip (default 60)
  --minutes N      time limit; the results until then are printed (default 30)
  --flower none    do not install and run Flower
  --folder FOLDER  where the processes keep their files (default: the folder for temporary files)`;

export interface ProcessFlags {
  /** Names of runs. */
  readonly runs: readonly string[];
  readonly overrides: { readonly updates?: number; readonly localSteps?: number };
  readonly seeds: number;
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
    overrides: {
      ...(values.updates === undefined ? {} : { updates: number('updates') }),
      ...(values['local-steps'] === undefined ? {} : { localSteps: number('local-steps') }),
    },
    seeds: number('seeds'),
    seconds: number('seconds'),
    minutes: number('minutes'),
    isWithFlower: values.flower === 'flwr',
    ...(values.folder === undefined ? {} : { folder: values.folder }),
  };
}
