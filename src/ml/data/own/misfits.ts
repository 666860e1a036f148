/**
 * Finds the columns of a validator's own table that do not fit the model: other units, other ranges, or swapped columns. Owners differ
 * in whom they see, so the limits lie beyond what a part of the same population can have. Pure.
 */
import type { DataSchema, Mapping } from '../../../api/index.ts';
import { countOf } from '../bins/column-statistics.ts';
import type { Dataset } from '../dataset.ts';
import { likelyFactor } from '../mapping/advice.ts';
import { mappingFlags } from '../mapping/flags.ts';
import { folded } from '../names.ts';
import { fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { columnSamples, labelSample, pooledSample, type Spread, spreadOf } from './column-samples.ts';

/** Fewer values say nothing about a column. */
const MIN_VALUES = 10;
/**
 * A column is out of range if more than this share of its values is this many standard deviations from the mean. Each share is at least
 * ten times what Chebyshev's inequality allows for any distribution.
 */
const FAR = [
  { deviations: 5, share: 0.5 },
  { deviations: 10, share: 0.1 },
  { deviations: 50, share: 0.01 },
] as const;
/** 0 stands for a missing value if more than this share of a column is 0, which is this many standard deviations from the mean. */
const ZEROS = [
  { deviations: 3, share: 0.5 },
  { deviations: 4, share: 0.1 },
] as const;
/** A column has a larger unit if nearly all values are smaller than the mean by this factor, */
const BELOW_MEAN = 6;
/** or, with both signs, than the standard deviation by this one. */
const BELOW_DEVIATION = 10;
/** Two columns are swapped if each is within `near` of the other's spread, and beyond `far` of its own; see `distance`. */
const SWAP = { near: 1, far: 2 } as const;
/** Features are stored with about this many digits. */
const FLOAT32_DIGITS = 7;
/** Numbers for which the schema has no scaling are expected to be small, but nothing more is known. */
const UNSCALED: Spread = { mean: 0, deviation: 1, range: [-100, 100] };

export interface MisfitOptions {
  readonly own: Dataset;
  /** The table of `data.source`. Without it, `schema` and `scale` say what to expect. */
  readonly reference?: Dataset | undefined;
  readonly schema?: DataSchema | undefined;
  /** Divisor of the features of arrays. */
  readonly scale?: number | undefined;
  /** False for token ids and embeddings. */
  readonly hasQuantities: boolean;
  readonly isRegression: boolean;
  /** Whether the model answers 0 in place of negative values. Default: as `schema` says. */
  readonly isNonNegative?: boolean;
}

interface Column {
  /** Absent for all features of arrays together. */
  readonly name?: string;
  readonly isDate?: boolean;
  readonly values: Float64Array;
  readonly found: Required<Spread>;
  readonly expected: Spread;
}

/** A sentence or two for each column that does not fit. They describe private rows. */
export function misfitsOf(options: MisfitOptions): readonly SafeText[] {
  const columns = [...featureColumns(options), ...labelColumns(options)];
  const swaps = swappedPairs(columns);
  const swapped = new Set(swaps.flat());
  const standard = options.reference === undefined ? safe`the Model expects` : safe`the reference file has`;
  return [
    ...(options.own.misfits ?? []),
    ...negativeLabels(options),
    ...swaps.map(
      ([one, other]) =>
        safe`Columns ${notData(one.name ?? '')} and ${notData(other.name ?? '')} seem to be swapped: each has the values that ${standard} in the other. Correct the file.`,
    ),
    ...columns
      .filter((column) => !swapped.has(column) && (isOutOfRange(column) || isTooSmall(column) || hasZeroAsCode(column)))
      .map((column) => misfitText(column, standard, options.own.mapping)),
  ];
}

function negativeLabels({
  own,
  schema,
  isNonNegative = schema?.target?.nonNegative,
}: MisfitOptions): readonly SafeText[] {
  if (isNonNegative !== true || !own.labels.some((label) => label < 0)) return [];
  const fix =
    schema === undefined ? 'add such rows to the reference file' : 'set data.schema.target.nonNegative to false';
  return [
    safe`Some labels are negative, but the model answers 0 in place of negative values. Correct them, or ${fix}.`,
  ];
}

function featureColumns({ own, reference, schema, scale, hasQuantities }: MisfitOptions): readonly Column[] {
  if (!hasQuantities || own.schema?.image !== undefined) return [];
  const { columns = [] } = (reference ?? own).schema ?? {};
  if (columns.length === 0) {
    const scaled = scale === undefined ? undefined : { mean: scale / 2, deviation: scale };
    return columnOf({}, pooledSample(own), reference ? measured(pooledSample(reference)) : scaled);
  }
  const references = reference && columnSamples(reference, columns);
  return columnSamples(own, columns).flatMap((values, i) => {
    const { name = String(i + 1), kind } = columns[i] ?? {};
    const expected = references ? measured(references[i]) : declared(schema?.columns?.[i]);
    return columnOf({ name, isDate: kind === 'date' }, values, expected);
  });
}

function labelColumns({ own, reference, schema, isRegression }: MisfitOptions): readonly Column[] {
  if (!isRegression) return [];
  const expected = reference ? measured(labelSample(reference)) : declared(schema?.target);
  return columnOf({ name: own.schema?.label ?? 'label' }, labelSample(own), expected);
}

/** Empty if the column cannot be judged. */
function columnOf(named: Pick<Column, 'name' | 'isDate'>, values?: Float64Array, expected?: Spread): readonly Column[] {
  if (values === undefined || values.length < MIN_VALUES || expected === undefined) return [];
  // A flag that is rare elsewhere can be the rule for one owner.
  const isFlag = Math.abs(expected.mean) <= 1 && values.every((value) => value === 0 || value === 1);
  const isUsed = expected.deviation > 0 && Number.isFinite(expected.deviation);
  return isUsed && !isFlag ? [{ ...named, values, found: spreadOf(values), expected }] : [];
}

const measured = (values: Float64Array | undefined): Spread | undefined =>
  values !== undefined && values.length >= MIN_VALUES ? spreadOf(values) : undefined;

function declared({ offset, factor }: { offset?: string | undefined; factor?: string | undefined } = {}): Spread {
  if ((offset ?? factor) === undefined) return UNSCALED;
  return { mean: Number(offset ?? 0), deviation: 1 / Math.abs(Number(factor ?? 1)) };
}

function isOutOfRange({ values, expected: { mean, deviation, range: [min, max] = [mean, mean] } }: Column): boolean {
  return FAR.some(({ deviations, share }) => {
    const limit = Math.max(deviations * deviation, max - mean, mean - min);
    return countOf(values, (value) => Math.abs(value - mean) > limit) > Math.max(2, share * values.length);
  });
}

function hasZeroAsCode({ values, expected: { mean, deviation, range: [min, max] = [mean, mean] } }: Column): boolean {
  const zeros = countOf(values, (value) => value === 0);
  if (zeros <= 2 || (min <= 0 && max >= 0)) return false;
  return ZEROS.some(
    ({ deviations, share }) => Math.abs(mean) >= deviations * deviation && zeros > share * values.length,
  );
}

function isTooSmall({ values, found, expected }: Column): boolean {
  // Of a column that is mostly zero, an owner can lack all large values.
  if (expected === UNSCALED || 2 * countOf(values, (value) => value === 0) > values.length) return false;
  const hasBothSigns = found.range[0] < 0 && found.range[1] > 0;
  const limit = Math.max(Math.abs(expected.mean) / BELOW_MEAN, hasBothSigns ? expected.deviation / BELOW_DEVIATION : 0);
  return countOf(values, (value) => Math.abs(value) < limit) >= 0.99 * values.length;
}

/** The 2-Wasserstein distance of two normal distributions, in units of the smaller standard deviation. */
const distance = (a: Spread, b: Spread): number =>
  Math.hypot(a.mean - b.mean, a.deviation - b.deviation) / Math.min(a.deviation, b.deviation);

function swappedPairs(columns: readonly Column[]): readonly (readonly [Column, Column])[] {
  const isNear = (one: Column, other: Column): boolean => distance(one.found, other.expected) < SWAP.near;
  const moved = columns.filter(({ found, expected }) => expected !== UNSCALED && distance(found, expected) > SWAP.far);
  const pairs = moved.flatMap((one, i) => {
    const other = moved.slice(i + 1).find((later) => isNear(one, later) && isNear(later, one));
    return other === undefined ? [] : [[one, other] as const];
  });
  // Among many similar columns, such as pixels, some pairs match by chance.
  const unexplained = moved.length - new Set(pairs.flat()).size;
  return unexplained <= 2 ? pairs : [];
}

/** The value that most of those far from the mean have, such as -999. */
function codeOf({ values, expected }: Column): number | undefined {
  const far = values.filter((value) => Math.abs(value - expected.mean) >= ZEROS[0].deviations * expected.deviation);
  const middle = far.toSorted()[Math.floor(far.length / 2)];
  return countOf(far, (value) => value === middle) > 0.8 * far.length ? middle : undefined;
}

/** The values have been multiplied already, while flags describe the file. */
function flagAdvice(column: Column, name: string, mapping: Mapping | undefined): SafeText {
  const applied = Number(mapping?.columns?.find((one) => folded(one.name) === folded(name))?.factor ?? 1);
  const text = (value: number): string =>
    value.toLocaleString('en', { useGrouping: false, maximumSignificantDigits: FLOAT32_DIGITS });
  const { found, expected } = column;
  const code = codeOf(column);
  if (code !== undefined)
    return safe`If ${fromData(text(code / applied))} means a missing value, use ${fromData(mappingFlags.unknown(name, text(code / applied)), notData(mappingFlags.unknown(name, 'CODE')))}.`;
  const factor = likelyFactor({ mean: found.mean / applied, deviation: found.deviation / applied }, expected);
  if (factor !== undefined)
    return safe`If it has another unit, give the exact factor, such as ${notData(mappingFlags.factor(name, text(factor)))}.`;
  return safe`For another unit, use ${notData(mappingFlags.factor(name, 'FACTOR'))}. For a code that means a missing value, use ${notData(mappingFlags.unknown(name, 'CODE'))}.`;
}

function misfitText(column: Column, standard: SafeText, mapping: Mapping | undefined): SafeText {
  const { name, isDate, found, expected } = column;
  const rounded = (value: number): number => Number(value.toPrecision(3));
  const text = ({ mean, deviation }: Spread): string =>
    isDate === true
      ? `${new Date(mean * 1000).toJSON()?.slice(0, 10)} ± ${rounded(deviation / 86_400)} days`
      : `${rounded(mean)} ± ${rounded(deviation)}`;
  const fix =
    expected === UNSCALED
      ? 'Check the unit, or set offset and factor in data.schema.'
      : name === undefined || isDate === true
        ? 'Check the unit, and codes for missing values.'
        : flagAdvice(column, name, mapping);
  const subject = name === undefined ? 'The records have' : safe`Column ${notData(name)} has`;
  return safe`${subject} values around ${fromData(text(found))}, but ${standard} ${notData(text(expected))}. ${fix}`;
}
