/** The real settings of a complete spec, in place of its placeholders. Stored Models depend on these values, so they never change. Pure. */
import { deepEqual } from '../../../lib/base/index.ts';
import { type Architecture, isTabular } from '../architecture.ts';
import { hasCommonRounds } from '../common-rounds.ts';
import { hasOwnProbe, type ModelData } from '../data.ts';
import type { Learning } from '../learning.ts';
import type { TaskName } from '../metrics.ts';
import { chosen, DEFAULT_OPTIMIZER, PLACEHOLDERS } from './encoding.ts';

/** What decides the kind of a Model. Written and complete specs both have it. */
export interface KindOfSpec {
  readonly task?: TaskName | undefined;
  readonly architecture: Architecture;
  readonly code?: object | undefined;
  readonly learning: { readonly privacy?: object | undefined };
}

export interface SettingsSpec extends KindOfSpec {
  readonly data?: (Pick<ModelData, 'partition' | 'split'> & { readonly source?: object | undefined }) | undefined;
  readonly learning: Learning;
  readonly versions?: { readonly everyAge: number; readonly explicit?: readonly string[] | undefined } | undefined;
}

export interface Settings extends Pick<Learning, 'batchSize' | 'localSteps' | 'merge' | 'fanout' | 'optimizer'> {
  /** The number of updates from one version to the next. With code, an update is a round. */
  readonly everyAge: number;
  /** After this many updates without a better version, training has stopped helping. */
  readonly patience: number;
  /** For each weight that is sent. Common rounds are exact by default, and a secure sum always is. */
  readonly bits: Learning['compression']['bits'];
  /** Undefined if it follows from the number of rows. */
  readonly testRows: number | undefined;
  /** That of `optimizer`; undefined if it follows from the size of the fleet, as it does for LoRA. */
  readonly learningRate: string | undefined;
}

type KindDefaults = Omit<Settings, 'optimizer' | 'testRows' | 'learningRate' | 'bits'> & {
  readonly weightDecay?: string;
};

/** A round is far more work than a step of a built-in model, so versions come after few of them. `merge` and `fanout` have no effect, but digests cover them. */
export const CODE_DEFAULTS = { everyAge: 5, localSteps: 50, merge: 'pooled', fanout: 7, patience: 50 } as const;

/** The learning rates of the optimizers, for SGD with its default momentum. */
export const LEARNING_RATES = { sgd: DEFAULT_OPTIMIZER.learningRate, adam: '0.001' } as const;

export const isLora = ({ architecture }: Pick<KindOfSpec, 'architecture'>): boolean =>
  architecture.pretrained?.lora !== undefined;

/** A row of a language model has up to hundreds of tokens that count. A private step has many rows, as that of an encoder does. */
export const takesSingleRows = ({ task, learning }: KindOfSpec): boolean =>
  task === 'generation' && learning.privacy === undefined;

export function kindDefaultsOf(spec: KindOfSpec): KindDefaults {
  if (spec.code !== undefined) return { ...PLACEHOLDERS, ...CODE_DEFAULTS };
  if (isLora(spec)) return { ...PLACEHOLDERS, batchSize: takesSingleRows(spec) ? 1 : 16, localSteps: 2, everyAge: 100 };
  // Without weight decay, the weights for classes that can be separated grow for ever, and a head becomes overconfident.
  if (spec.architecture.pretrained !== undefined) return { ...PLACEHOLDERS, weightDecay: '0.005' };
  return isTabular(spec) ? { ...PLACEHOLDERS, batchSize: 128, weightDecay: '0.01' } : PLACEHOLDERS;
}

export function settingsOf(spec: SettingsSpec): Settings {
  const { learning, versions } = spec;
  const usual = kindDefaultsOf(spec);
  const optimizer = optimizerOf(spec, usual);
  return {
    batchSize: chosen(learning, 'batchSize') ?? usual.batchSize,
    localSteps: chosen(learning, 'localSteps') ?? usual.localSteps,
    merge: chosen(learning, 'merge') ?? usual.merge,
    fanout: chosen(learning, 'fanout') ?? usual.fanout,
    everyAge: chosen(versions, 'everyAge') ?? usual.everyAge,
    patience: chosen(learning.earlyStopping, 'patience') ?? usual.patience,
    bits: bitsOf(spec),
    testRows: testRowsOf(spec),
    optimizer,
    learningRate: isLora(spec) ? loraRateOf(learning) : optimizer.learningRate,
  };
}

export const everyAgeOf = (spec: SettingsSpec): number =>
  chosen(spec.versions, 'everyAge') ?? kindDefaultsOf(spec).everyAge;

function bitsOf(spec: SettingsSpec): Settings['bits'] {
  if (spec.learning.secureSum === true) return 32;
  return chosen(spec.learning.compression, 'bits') ?? (hasCommonRounds(spec) ? 32 : PLACEHOLDERS.bits);
}

function optimizerOf(spec: SettingsSpec, { weightDecay }: KindDefaults): Learning['optimizer'] {
  const { optimizer } = spec.learning;
  if (weightDecay === undefined) return optimizer;
  if (deepEqual(optimizer, DEFAULT_OPTIMIZER)) return { ...optimizer, weightDecay };
  const isOpen = spec.architecture.pretrained !== undefined && chosen(optimizer, 'learningRate') === undefined;
  return isOpen ? { ...optimizer, learningRate: LEARNING_RATES[optimizer.name] } : optimizer;
}

/** For LoRA, the rate of the default optimizer is a placeholder too, whatever other fields there are. */
function loraRateOf({ optimizer }: Learning): string | undefined {
  const { name, learningRate, explicit } = optimizer;
  const isDefault = name === DEFAULT_OPTIMIZER.name && learningRate === DEFAULT_OPTIMIZER.learningRate;
  return isDefault && !explicit?.includes('learningRate') ? undefined : chosen(optimizer, 'learningRate');
}

function testRowsOf({ architecture, data }: SettingsSpec): number | undefined {
  if (data === undefined) return undefined;
  const { split } = data;
  const followsRows =
    split.maxTestRows !== undefined ||
    split.given === true ||
    architecture.pretrained !== undefined ||
    hasOwnProbe(data);
  return followsRows ? chosen(split, 'testRows') : split.testRows;
}
