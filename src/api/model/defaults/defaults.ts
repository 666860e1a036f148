/** What a Model gets for the fields that it does not write, whether kubectl or a command has created it. Pure. See ADR 42. */
import { defined, TOKENIZATION } from '../../../lib/base/index.ts';
import { fieldAt, withValue } from '../../rules.ts';
import { isTabular, MAX_ENCODED_FEATURES } from '../architecture.ts';
import { isChosenByLoss } from '../code-best.ts';
import { getsCommonRounds } from '../common-rounds.ts';
import { isTrained } from '../data.ts';
import { conflictsOf, FEATURES, type FeatureName } from '../features.ts';
import type { WrittenSpec } from '../model.ts';
import { DEFAULT_OPTIMIZER } from './encoding.ts';
import { isLora, kindDefaultsOf, LEARNING_RATES } from './settings.ts';

/** Where a spec is used, if not in a Model of one owner. Some defaults are refused there. */
export type Place = 'agreement' | 'job';

/** More test rows make evaluations slower, and the figures hardly more certain. */
const MAX_TEST_ROWS = 2000;
const TABLE_FORMATS: readonly string[] = ['csv', 'parquet', 'jsonl', 'xlsx'];
const TABLE_FILE = /\.((csv|tsv|jsonl)(\.gz)?|parquet|xlsx)$/i;
/** With these, a fleet trains the adapter of a language model sooner. See ADR 85. */
const GENERATION = { fanout: 3, merge: 'pooled', momentum: '0.85', nesterov: true } as const;
/** Updates without a better version. Tables have large batches and heads are linear, so they need few. */
const PATIENCE = { few: 1500, layers: 3000 } as const;

/** The values of a step, by path. They apply where the spec has none, and later steps see them. */
type Step = (spec: WrittenSpec, place: Place | undefined) => Readonly<Record<string, unknown>>;

/** Whether a feature goes with those of a spec, and with the place where it is used. */
function allows(feature: FeatureName, spec: WrittenSpec, place: Place | undefined): boolean {
  const { path = '', value = {} } = FEATURES[feature];
  const inPlace = place === undefined ? [] : conflictsOf(place, withValue({}, path, value));
  return conflictsOf(feature, spec).length + inPlace.length === 0;
}

/** Whether the spec shows that the shared file is a table, and leaves it to the validators to encode its columns. */
function isPlainTable({ data }: WrittenSpec): boolean {
  if (data === undefined || (data.schema ?? data.shape ?? data.scale ?? data.users) !== undefined) return false;
  const { url, configMap, claim, upload, builtin } = data.source;
  if (builtin !== undefined) return false;
  if (data.format !== 'auto') return TABLE_FORMATS.includes(data.format);
  const file = url?.replace(/\?.*/s, '') ?? configMap?.key ?? claim?.path ?? upload?.file ?? '';
  return TABLE_FILE.test(file) || (data.ignore ?? data.categories) !== undefined;
}

/** Whether preset tabular can take the columns of the schema in the extended encoding. A fill value asks for the basic one. */
function isScaledTable({ data, code }: WrittenSpec): boolean {
  const columns = data?.schema?.columns;
  if (columns === undefined || (code ?? data?.shape ?? data?.users) !== undefined) return false;
  const fits = columns.every(
    ({ kind, categories, factor, bins, fill }) =>
      fill === undefined && (kind === 'boolean' || (categories ?? factor ?? bins) !== undefined),
  );
  // Each column has a feature for being empty, and a date also has hour, weekday and month.
  const widths = columns.map(({ kind, categories }) => 1 + (categories?.length ?? (kind === 'date' ? 4 : 1)));
  return fits && widths.reduce((sum, width) => sum + width) <= MAX_ENCODED_FEATURES;
}

const encoding: Step = (spec, place) => {
  const { architecture, learning } = spec;
  if (!isPlainTable(spec) && !isScaledTable(spec)) return {};
  // Audits and jobs need exact arithmetic, and with privacy each further weight adds noise.
  if (place === 'job' || (learning.audit ?? learning.privacy) !== undefined) return {};
  const isOpen = Object.keys(architecture).length === 0;
  const isExtended = (isOpen || isTabular(spec)) && spec.data?.columnEncoding !== 'basic';
  return isExtended ? { 'data.columnEncoding': 'extended', 'architecture.preset': 'tabular' } : {};
};

const reading: Step = ({ task, architecture, data, code }) => {
  if (data === undefined || code !== undefined) return {};
  const ofTexts = data.schema === undefined && data.text !== undefined ? 'drop' : undefined;
  // A saved version reads its rows as it did before.
  if (architecture.from !== undefined) return { 'data.missing': ofTexts };
  if (task === 'generation') return { 'data.tokenization': TOKENIZATION };
  if (data.source.builtin !== undefined) return {};
  return {
    'data.missing': data.columnEncoding === 'extended' ? 'fill' : ofTexts,
    'data.classLabels': data.schema === undefined ? 'names' : undefined,
  };
};

const split: Step = (spec) => {
  const { task, data, code } = spec;
  if (data === undefined || code !== undefined) return {};
  // LoRA chooses the number of test rows by their cost, and a test file has its own.
  const isInProportion = data.split.testRows === undefined && data.split.given !== true && !isLora(spec);
  return {
    'data.split.maxTestRows': isInProportion ? MAX_TEST_ROWS : undefined,
    'data.split.findGroups': task === 'generation' || data.source.builtin !== undefined ? undefined : true,
  };
};

const commonRounds: Step = (spec, place) =>
  getsCommonRounds(spec) && allows('commonRounds', spec, place) ? { 'learning.commonRounds': {} } : {};

const exchange: Step = (spec, place) => {
  const { strategy = 'gossip', commonRounds, tokens, compression, workers, audit, privacy } = spec.learning;
  if (spec.task !== 'generation' || commonRounds !== undefined || strategy !== 'gossip') return {};
  // An exchange after each step needs the fewest rows, but costs too much with these.
  const isCostly =
    (tokens ?? compression?.partitions ?? workers ?? audit ?? privacy ?? spec.pipeline ?? place) !== undefined;
  return {
    'learning.fanout': GENERATION.fanout,
    'learning.merge': GENERATION.merge,
    'learning.localSteps': isCostly ? undefined : 1,
  };
};

/** Whoever sets the time between two exchanges wants it kept. Code and audits have a pace of their own. */
const pace: Step = (spec, place) =>
  (spec.learning.waitMilliseconds ?? spec.learning.audit ?? spec.code) === undefined && allows('pace', spec, place)
    ? { 'learning.pace': 'adaptive' }
    : {};

/** Each field has its own default. An optimizer that is left out as a whole keeps its placeholder. */
const optimizer: Step = (spec) => {
  const given = spec.learning.optimizer ?? {};
  const path = (name: string): string => `learning.optimizer.${name}`;
  if (isLora(spec))
    return spec.task === 'generation' && spec.learning.privacy === undefined
      ? { [path('momentum')]: GENERATION.momentum, [path('nesterov')]: GENERATION.nesterov }
      : {};
  if (Object.keys(given).length === 0 || spec.code !== undefined) return {};
  const { name = DEFAULT_OPTIMIZER.name } = given;
  const momentum = name === 'sgd' ? (given.momentum ?? DEFAULT_OPTIMIZER.momentum) : undefined;
  const { learningRate = momentum === undefined ? LEARNING_RATES.adam : sgdRateOf(spec, Number(momentum)) } = given;
  const { weightDecay } = kindDefaultsOf(spec);
  return {
    [path('learningRate')]: learningRate,
    [path('momentum')]: momentum,
    [path('weightDecay')]: Number(learningRate) * Number(weightDecay) < 1 ? weightDecay : undefined,
  };
};

/**
 * Momentum lengthens the steps by 1 / (1 - momentum), so the rate is that which gives the steps of the default optimizer: 0.05 with 0.9,
 * and 0.005 with 0.99. Without momentum, only the bounded loss of a small classifier bears more than 0.05.
 */
function sgdRateOf({ task, architecture }: WrittenSpec, momentum: number): string {
  const usual = Number(LEARNING_RATES.sgd);
  const most = task === 'regression' || architecture.pretrained !== undefined ? usual : 0.3;
  const rate = Math.min(most, (usual * (1 - momentum)) / (1 - Number(DEFAULT_OPTIMIZER.momentum)));
  return Math.max(rate, 1e-6).toLocaleString('en', { maximumSignificantDigits: 2 });
}

/** Training ends when it no longer helps, unless the spec has another end, or further rows can arrive at any time. */
const earlyStopping: Step = (spec, place) => {
  const { task, architecture, data, learning, versions } = spec;
  if (spec.code !== undefined || learning.earlyStopping?.enabled === false) return {};
  const hasOtherEnd = (learning.target ?? learning.epochs ?? learning.privacy) !== undefined || place === 'job';
  const goesOn = hasOtherEnd || data?.users !== undefined;
  if (goesOn && learning.earlyStopping === undefined) return {};
  const everyAge = versions.everyAge ?? kindDefaultsOf(spec).everyAge;
  const usual = isTabular(spec) || architecture.pretrained !== undefined ? PATIENCE.few : PATIENCE.layers;
  return {
    'learning.earlyStopping.patience': Math.min(1e9, Math.max(2 * everyAge, isLora(spec) ? 0 : usual)),
    // Without it, training on easy data would never end.
    'learning.earlyStopping.minDelta': isLora(spec) ? '0.01' : task === 'regression' ? '0.0001' : '0.0005',
  };
};

/** A gate compares losses, so it would overrule code that chooses its best version by another metric. */
const gate: Step = ({ code, serving }) =>
  serving?.version !== 'latest' && isChosenByLoss(code?.best) ? { 'serving.gate': {} } : {};

const STEPS = [encoding, reading, split, commonRounds, exchange, pace, optimizer, earlyStopping, gate] as const;

/** A spec with the defaults that depend on its other fields. Those that have a placeholder, or are the same for all, are still absent. */
export function withDefaults(written: WrittenSpec, place?: Place): WrittenSpec {
  const fill = (spec: WrittenSpec, values: object): WrittenSpec =>
    Object.entries(defined(values)).reduce(
      (filled, [path, value]) =>
        fieldAt(filled, path) === undefined ? (withValue(filled, path, value) as WrittenSpec) : filled,
      spec,
    );
  const served = fill(written, { 'serving.version': 'best' });
  return isTrained(written) ? STEPS.reduce((spec, step) => fill(spec, step(spec, place)), served) : served;
}
