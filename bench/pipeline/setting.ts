import { divideLayers } from '../../src/ml/pipeline/index.ts';
import type { Row } from '../figures.ts';
import type { Fleet, RunningValidator } from '../learning/processes/fleet.ts';
import { modelOf, type StageOptions, startFleet } from '../models/stage.ts';

export const STAGES = 3;
/** The validators that hold each stage. The first one is the driver. */
export const ONE_EACH = [[0], [1], [2]] as const;

export const GOALS = {
  'one request': { least: 0.8 },
  'cost of delays': { most: 1.2 },
  'many requests': { least: 2.4 },
  'other tokens after a kill': { most: 0 },
  'pause after a kill': { below: 5 },
  'difference of gradients': { most: 1e-5 },
  training: { least: 2.2 },
  'difference of perplexities': { most: 2 },
} as const;
export type Result = Row<keyof typeof GOALS>;

/** What all parts need. */
export interface Setting {
  /** Folder with the files of the model. */
  readonly base: string;
  /** Makes a new, empty folder. */
  readonly folder: () => string;
  /** Of an answer. */
  readonly tokens: number;
  /** Of a core, for each validator. */
  readonly share: number;
  readonly steps: number;
  readonly signal: AbortSignal;
}

type Options = Partial<Pick<StageOptions, 'claims' | 'script' | 'ownData' | 'recorded'>>;

/** Starts one validator with the whole model. */
export function startWhole(setting: Setting, spec: object, options: Options = {}): Promise<Fleet> {
  const { base, signal } = setting;
  return startFleet(setting, { validators: 1, model: modelOf(spec), claims: { base }, signal, ...options });
}

/** Starts validators, and divides the model as the operator does. @param holders the validators of each stage */
export function startStaged(
  setting: Setting,
  spec: object,
  holders: readonly (readonly number[])[],
  options: Options = {},
): Promise<Fleet> {
  const { base, signal } = setting;
  const model = modelOf({ ...spec, pipeline: { stages: STAGES } });
  const place: StageOptions['place'] = (fleet, { sizes }) => {
    if (sizes === undefined || sizes.layers < STAGES) throw new Error(`The model needs at least ${STAGES} layers.`);
    return divideLayers(model.spec, sizes, STAGES).map((layers, index) => ({
      ...{ model: model.uid, index, of: STAGES, layers },
      holders: (holders[index] ?? []).map((at) => validatorOf(fleet, at).member.peerId),
    }));
  };
  const validators = Math.max(...holders.flat()) + 1;
  return startFleet(setting, { validators, model, claims: { base }, signal, place, ...options });
}

export function validatorOf(fleet: Fleet, at = 0): RunningValidator {
  const validator = fleet.validators[at];
  if (validator === undefined) throw new RangeError(`there is no validator ${at}`);
  return validator;
}
