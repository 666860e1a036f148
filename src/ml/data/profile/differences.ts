/** Finds what is odd in one owner's profile, by itself and beside those of the others. Pure. */
import { likelyFactor, spelledOut } from '../mapping/advice.ts';
import { type ColumnProfile, MAX_SHARES, type NumberProfile, type Profile } from './profile.ts';

/** Owners see different people. Beyond this 2-Wasserstein distance, in units of the smaller deviation, another unit is more likely. */
const MAX_DISTANCE = 2.5;
/** In percentage points. */
const OTHER_SHARE = 25;

export type Difference = { readonly column: string } & (
  | { readonly is: 'empty' }
  /** `isUsual` if others have such values too, so that it is no code for "unknown". */
  | { readonly is: 'constant'; readonly value: number | string; readonly isUsual: boolean }
  | { readonly is: 'apart'; readonly value: number; readonly percent: number }
  /** `factor` turns these numbers into those of the others, if one does. */
  | {
      readonly is: 'range';
      readonly own: NumberProfile;
      readonly theirs: NumberProfile;
      readonly factor: number | undefined;
    }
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
  return [...ofColumns, ...(label.shares ? classShare(label, others) : columnDifferences(label, labels))];
}

function columnDifferences(own: ColumnProfile, others: readonly ColumnProfile[]): readonly Difference[] {
  const { name: column, empty, shares, numbers } = own;
  if (empty === 100) return [{ column, is: 'empty' }];
  if (numbers?.deviation === 0) {
    const isUsual = comparableIn(others).some(
      ({ mean, deviation }) => Math.abs(numbers.mean - mean) <= MAX_DISTANCE * deviation,
    );
    return [{ column, is: 'constant', value: numbers.mean, isUsual }];
  }
  if (numbers?.apart !== undefined) return [{ column, is: 'apart', ...numbers.apart }];
  if (numbers !== undefined) return otherRange(column, numbers, others);
  const unshared = unsharedCategories(own, others);
  const only = shares?.find(({ percent }) => percent === 100);
  return unshared.length > 0 || only === undefined
    ? unshared
    : [{ column, is: 'constant', value: only.name, isUsual: true }];
}

const distance = (a: NumberProfile, b: NumberProfile): number =>
  Math.hypot(a.mean - b.mean, a.deviation - b.deviation) / Math.min(a.deviation, b.deviation);

const comparableIn = (others: readonly ColumnProfile[]): readonly NumberProfile[] =>
  others.flatMap(({ numbers }) => (numbers?.deviation && !numbers.apart ? numbers : []));

/** The odd one is who differs from most others. */
function otherRange(column: string, own: NumberProfile, others: readonly ColumnProfile[]): readonly Difference[] {
  const comparable = comparableIn(others);
  const far = comparable.filter((other) => distance(own, other) > MAX_DISTANCE);
  const theirs = far.toSorted((a, b) => a.mean - b.mean)[Math.floor(far.length / 2)];
  if (theirs === undefined || 2 * far.length <= comparable.length) return [];
  return [{ column, is: 'range', own, theirs, factor: likelyFactor(own, theirs) }];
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
    const match = spelledOut(name, theirs);
    return match === undefined ? [] : [[name, match] as const];
  });
  return [{ column: column.name, is: 'categories', own, theirs, pairs }];
}

/** The class whose share differs most from that in the rows of all others. */
function classShare(label: ColumnProfile, others: readonly Profile[]): readonly Difference[] {
  const listing = others.filter((other) => other.label?.shares?.length);
  const total = listing.reduce((sum, { rows = 0 }) => sum + rows, 0);
  const shareIn = (column: ColumnProfile | undefined, wanted: string): number =>
    column?.shares?.find(({ name }) => name === wanted)?.percent ?? 0;
  const [largest] = (total === 0 ? [] : namesOf(label))
    .map((name) => {
      const theirs = listing.reduce((sum, other) => sum + (other.rows ?? 0) * shareIn(other.label, name), 0) / total;
      return { name, own: shareIn(label, name), theirs: Math.round(theirs) };
    })
    .filter(({ own, theirs }) => Math.abs(own - theirs) >= OTHER_SHARE)
    .sort((a, b) => Math.abs(b.own - b.theirs) - Math.abs(a.own - a.theirs));
  return largest === undefined ? [] : [{ column: label.name, is: 'classShare', ...largest }];
}
