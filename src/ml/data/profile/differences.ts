/** Finds what is odd in one owner's profile, by itself and beside those of the others. Pure. */
import { folded } from '../names.ts';
import { type ColumnProfile, MAX_SHARES, type NumberProfile, type Profile } from './profile.ts';

/** Owners see different people. Beyond this 2-Wasserstein distance, in units of the smaller deviation, another unit is more likely. */
const MAX_DISTANCE = 2.5;
/** Another unit changes mean and deviation by the same factor. Their ratios may differ by this one. */
const SAME_FACTOR = 1.6;
/** A known conversion is suggested if it is within this factor of the ratio. */
const NEAR_FACTOR = 1.25;
/** Inches, pounds, months and days; glucose, cholesterol and creatinine in SI units; and prefixes. */
const CONVERSIONS = [2.54, 2.20462, 12, 365.25, 18.016, 38.67, 88.42, 10, 100, 1000, 1e6];
/** In percentage points. */
const OTHER_SHARE = 25;

export type Difference = { readonly column: string } & (
  | { readonly is: 'empty' }
  | { readonly is: 'constant'; readonly value: number | string }
  | { readonly is: 'apart'; readonly value: number; readonly percent: number }
  /** `factor` turns these numbers into those of the others, if one does. */
  | { readonly is: 'range'; readonly own: NumberProfile; readonly theirs: NumberProfile; readonly factor?: number }
  /** Nobody else has `own`, and `theirs` are missing here. `pairs` are those that seem to be two spellings of one. */
  | {
      readonly is: 'categories';
      readonly own: readonly string[];
      readonly theirs: readonly string[];
      readonly pairs: readonly (readonly [string, string])[];
    }
  | { readonly is: 'classShare'; readonly name: string; readonly own: number; readonly theirs: number }
);

export function differencesOf(own: Profile, others: readonly Profile[]): readonly Difference[] {
  const ofColumns = own.columns.flatMap((column, at) =>
    columnDifferences(
      column,
      others.flatMap(({ columns }) => columns[at] ?? []),
    ),
  );
  const { label } = own;
  if (label === undefined) return ofColumns;
  const labels = others.flatMap((other) => other.label ?? []);
  return [...ofColumns, ...(label.shares ? classShare(label, labels) : columnDifferences(label, labels))];
}

function columnDifferences(own: ColumnProfile, others: readonly ColumnProfile[]): readonly Difference[] {
  const { name: column, empty, shares, numbers } = own;
  if (empty === 100) return [{ column, is: 'empty' }];
  if (numbers?.deviation === 0) return [{ column, is: 'constant', value: numbers.mean }];
  if (numbers?.apart !== undefined) return [{ column, is: 'apart', ...numbers.apart }];
  if (numbers !== undefined) return otherRange(column, numbers, others);
  const unshared = unsharedCategories(own, others);
  const only = shares?.find(({ percent }) => percent === 100);
  return unshared.length > 0 || only === undefined ? unshared : [{ column, is: 'constant', value: only.name }];
}

const middleOf = <T>(all: readonly T[], by: (one: T) => number): T | undefined =>
  all.toSorted((a, b) => by(a) - by(b))[Math.floor(all.length / 2)];

const distance = (a: NumberProfile, b: NumberProfile): number =>
  Math.hypot(a.mean - b.mean, a.deviation - b.deviation) / Math.min(a.deviation, b.deviation);

const isWithin = (factor: number, a: number, b: number): boolean => Math.abs(Math.log(a / b)) < Math.log(factor);

/** The odd one is who differs from most others. */
function otherRange(column: string, own: NumberProfile, others: readonly ColumnProfile[]): readonly Difference[] {
  const comparable = others.flatMap(({ numbers }) => (numbers?.deviation && !numbers.apart ? numbers : []));
  const far = comparable.filter((other) => distance(own, other) > MAX_DISTANCE);
  const theirs = middleOf(far, ({ mean }) => mean);
  if (theirs === undefined || 2 * far.length <= comparable.length) return [];
  const ofDeviations = theirs.deviation / own.deviation;
  const ratio = Math.abs(own.mean) > own.deviation ? theirs.mean / own.mean : ofDeviations;
  const converted = { mean: own.mean * ratio, deviation: own.deviation * ratio };
  if (!isWithin(SAME_FACTOR, ratio, ofDeviations) || distance(converted, theirs) > 1)
    return [{ column, is: 'range', own, theirs }];
  const [known] = CONVERSIONS.flatMap((one) => [one, 1 / one])
    .filter((one) => isWithin(NEAR_FACTOR, one, ratio))
    .sort((a, b) => Math.abs(Math.log(a / ratio)) - Math.abs(Math.log(b / ratio)));
  const factor = Number(known?.toPrecision(5) ?? ratio.toPrecision(2));
  return [{ column, is: 'range', own, theirs, factor }];
}

const namesOf = ({ shares = [] }: ColumnProfile): readonly string[] => shares.map(({ name }) => name);

function unsharedCategories(column: ColumnProfile, others: readonly ColumnProfile[]): readonly Difference[] {
  const [ours, lists] = [namesOf(column), others.map(namesOf).filter(({ length }) => length > 0)];
  // A full list may have been cut off before the category.
  if (lists.length === 0 || lists.some(({ length }) => length === MAX_SHARES)) return [];
  const all = [...new Set(lists.flat())];
  const own = ours.filter((name) => !all.includes(name));
  if (own.length === 0) return [];
  const theirs = all.filter((name) => !ours.includes(name));
  const pairs = own.flatMap((name) => {
    const [match, ...more] = theirs.filter((other) => isShortFor(name, other) || isShortFor(other, name));
    return match === undefined || more.length > 0 ? [] : [[name, match] as const];
  });
  return [{ column: column.name, is: 'categories', own, theirs, pairs }];
}

const isShortFor = (short: string, long: string): boolean =>
  /^\p{L}/u.test(short) && folded(long).startsWith(folded(short));

/** The class whose share differs most from that at the middle one of the others. */
function classShare(label: ColumnProfile, others: readonly ColumnProfile[]): readonly Difference[] {
  const listing = others.filter((other) => namesOf(other).length > 0);
  const shareAt = ({ shares }: ColumnProfile, wanted: string): number =>
    shares?.find(({ name }) => name === wanted)?.percent ?? 0;
  const [largest] = namesOf(label)
    .flatMap((name) => {
      const middle = middleOf(listing, (other) => shareAt(other, name));
      return middle === undefined ? [] : { name, own: shareAt(label, name), theirs: shareAt(middle, name) };
    })
    .filter(({ own, theirs }) => Math.abs(own - theirs) >= OTHER_SHARE)
    .sort((a, b) => Math.abs(b.own - b.theirs) - Math.abs(a.own - a.theirs));
  return largest === undefined ? [] : [{ column: label.name, is: 'classShare', ...largest }];
}
