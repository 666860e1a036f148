/** Finds columns by the names and positions in a Model's spec. Pure. */
import { DataError } from '../errors.ts';
import { folded, indexOfName, listed } from '../names.ts';
import { fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { escapeInvisible } from './control-characters.ts';

/** The names of the columns of a table. */
export interface Header {
  /** Absent if there is no header. */
  readonly names: readonly string[] | undefined;
  /** Whether the spec confirms the names. Otherwise they can be the cells of a record that was taken for a header, or keys of JSON. */
  readonly isHeaderSure?: boolean;
}

/** How messages call a column: by its name, or else by its number. */
export function nameOfColumn({ names, isHeaderSure }: Header, at: number): SafeText {
  const [name, number] = [escapeInvisible((names?.[at] ?? '').slice(0, 60)), safe`${at + 1}`];
  if (name === '') return number;
  return isHeaderSure === true ? notData(name) : fromData(name, number);
}

const trimmed = (name: string): string => folded(name.trim());

/** A warning if two names differ only in letter case. They are treated as different. */
export function caseNotes(what: SafeText, names: readonly string[]): readonly SafeText[] {
  const seen = new Map<string, string>();
  for (const name of names) {
    const twin = seen.get(trimmed(name));
    if (twin !== undefined)
      return [
        safe`${what} ${fromData(twin)} and ${fromData(name)} differ only in letter case, and are treated as different.`,
      ];
    seen.set(trimmed(name), name);
  }
  return [];
}

/** Deduplicates names as pandas does: a, a.1, a.2. Empty names stay empty. */
export function distinctNames(names: readonly string[]): readonly string[] {
  const taken = new Set(names);
  const seen = new Set<string>();
  const counts = new Map<string, number>();
  return names.map((name) => {
    if (name === '' || !seen.has(name)) {
      seen.add(name);
      return name;
    }
    let number = counts.get(name) ?? 0;
    do number++;
    while (taken.has(`${name}.${number}`));
    counts.set(name, number);
    taken.add(`${name}.${number}`);
    return `${name}.${number}`;
  });
}

/** Index of the column with a name, in any letter case if that is unambiguous; -1 if there is none. */
export const indexOfColumn = (names: readonly string[], wanted: string): number => indexOfName(names, wanted, trimmed);

/** Finds columns by name as `named` does, but each only once, and without a search through all names for each. */
export class UnusedColumns {
  /** Indexes in descending order. */
  readonly #exact: ReadonlyMap<string, number[]>;
  readonly #folded: ReadonlyMap<string, Set<number>>;

  /** @param indexes of the columns that can be taken */
  constructor(names: readonly string[], indexes: readonly number[]) {
    this.#exact = Map.groupBy(indexes.toReversed(), (at) => names[at] ?? '');
    const alike = Map.groupBy(indexes, (at) => trimmed(names[at] ?? ''));
    this.#folded = new Map([...alike].map(([name, group]) => [name, new Set(group)]));
  }

  /** Index of the column with this name; undefined if none is left. */
  take(name: string): number | undefined {
    const alike = this.#folded.get(trimmed(name));
    if (alike === undefined || alike.size === 0) return undefined;
    const [only] = alike.size === 1 ? alike : [];
    const at = only ?? this.#exact.get(name)?.pop();
    if (at !== undefined) alike.delete(at);
    return at;
  }
}

/** The columns of a table. */
export interface Columns extends Header {
  readonly file: SafeText;
  readonly width: number;
}

/**
 * Index of the column that a field of the spec names: by its name, `first`, `last` or its number from 1 on.
 * @throws DataError if there is none
 */
export function columnFor(wanted: string, field: string, { file, names, width }: Columns): number {
  // `last` is the last column, even if another one has this name: stored Models rely on it.
  if (wanted === 'last') return width - 1;
  const found = names === undefined ? -1 : indexOfColumn(names, wanted);
  if (found >= 0) return found;
  if (wanted.toLowerCase() === 'first') return 0;
  if (wanted.toLowerCase() === 'last') return width - 1;
  const number = /^[1-9]\d{0,6}$/.test(wanted) ? Number(wanted) : 0;
  if (number > 0 && number <= width) return number - 1;
  if (names === undefined) {
    throw new DataError(
      'DataMalformed',
      safe`${notData(field)} is "${notData(wanted)}", but ${file} has no header. Add one, or set ${notData(field)} to first, last or a number from 1 to ${width}.`,
    );
  }
  throw new DataError(
    'DataMalformed',
    safe`${file} has no column "${notData(wanted)}"; its columns are ${fromData(listed(names))}. Set ${notData(field)} to one of them.`,
  );
}
