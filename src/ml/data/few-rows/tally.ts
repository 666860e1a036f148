/**
 * The rule for all that leaves a site: a value that fewer than ten people have can identify them. A person is a row, or a group
 * of rows if a column names patients. Pure.
 */
import type { Dataset } from '../dataset.ts';
import { safe } from '../safe-text.ts';

export const MIN_ROWS = 10;

/** In each note that says what this rule has taken out of a table. A status has notes as plain texts, so they are known by it. */
export const TOO_FEW = safe`with fewer than ${MIN_ROWS} rows or groups could identify people`;

export const isFewRowsNote = (note: string): boolean => note.includes(TOO_FEW);

/** Whose rows these are. */
export type Grouped = Pick<Dataset, 'splitBy' | 'groups'>;

/** The group of each row; undefined if each row is a person. */
export const groupsOf = ({ splitBy, groups }: Grouped): Float64Array | undefined =>
  splitBy?.kind === 'group' ? splitBy.values : groups;

/** The number of people in these rows. It counts no further than `most`. */
export function peopleIn(table: Grouped, rows: Iterable<number>, most: number): number {
  const groups = groupsOf(table);
  const seen = new Set<number | undefined>();
  for (const row of rows) if (seen.add(groups === undefined ? row : groups[row]).size >= most) break;
  return seen.size;
}

/**
 * How many people must share a value. Where there are fewer than twenty, such as six machines or hospitals, half of them are enough,
 * or nothing could be learned.
 */
export const fewestOf = (people: number): number => Math.max(2, Math.min(MIN_ROWS, Math.floor(people / 2)));

export const fewestAmong = (table: Grouped, rows: Iterable<number>): number =>
  fewestOf(peopleIn(table, rows, 2 * MIN_ROWS));

type Group = number | string;

/** The rows that have one value. */
export class Holders {
  rows = 0;
  /** At most MIN_ROWS of them; absent if each row is a person. */
  #groups: Group[] | undefined;

  /** The rows that have one of several values. */
  static together(parts: readonly Holders[]): Holders {
    const all = new Holders();
    for (const part of parts) {
      all.rows += part.rows;
      for (const group of part.#groups ?? []) all.#addGroup(group);
    }
    return all;
  }

  add(group: Group | undefined): void {
    this.rows++;
    if (group !== undefined) this.#addGroup(group);
  }

  #addGroup(group: Group): void {
    this.#groups ??= [];
    if (this.#groups.length < MIN_ROWS && !this.#groups.includes(group)) this.#groups.push(group);
  }

  /** Groups are counted up to MIN_ROWS. */
  get people(): number {
    return this.#groups?.length ?? this.rows;
  }

  /** Whether their value may be named. @param fewest see {@link fewestAmong} */
  areMany(fewest = MIN_ROWS): boolean {
    return this.rows >= MIN_ROWS && this.people >= fewest;
  }
}

/**
 * For each of `count` values, the number of these rows that have it, or 0 if it must not be named.
 * @param valuesOf the indexes of the values of a row. Negative ones are none
 */
export function commonCounts(
  table: Grouped,
  rows: Int32Array,
  count: number,
  valuesOf: (row: number, at: number) => Iterable<number>,
): Int32Array {
  const groups = groupsOf(table);
  const holders = Array.from({ length: count }, () => new Holders());
  rows.forEach((row, at) => {
    for (const value of valuesOf(row, at)) holders[value]?.add(groups?.[row]);
  });
  const fewest = fewestAmong(table, rows);
  return Int32Array.from(holders, (one) => (one.areMany(fewest) ? one.rows : 0));
}
