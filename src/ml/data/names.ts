/** Compares the names of columns, categories and classes, and lists them for messages. Pure. */

import type { SafeText } from './safe-text.ts';
import { escapeInvisible } from './text/control-characters.ts';

/** Invisible characters, such as direction marks. Joiners are not included. */
const INVISIBLE = /[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]/g;

/** More combining marks in a row than any language has (Unicode's Stream-Safe Text Format). */
const MANY_MARKS = /[\p{M}\uff9e\uff9f]{31}/u;

/** Applies Unicode normalization, unless the text has a long run of combining marks, which takes quadratic time to sort. */
export const normalized = (text: string, form: 'NFC' | 'NFKC'): string =>
  MANY_MARKS.test(text) ? text : text.normalize(form);

/** Removes invisible characters, replaces special spaces with plain ones, and normalizes to NFC. */
export const plainText = (text: string): string =>
  /^[ -~]*$/.test(text)
    ? text
    : normalized(text, 'NFC')
        .replace(INVISIBLE, '')
        .replace(/\p{Zs}/gu, ' ')
        .trim();

/** Case-folds and normalizes a name for comparison. */
export const folded = (name: string): string => normalized(plainText(name), 'NFKC').toLowerCase();

/** A list is as safe as its items. */
type ListOf<Name> = [Name] extends [SafeText] ? SafeText : string;

/** The first names of a list, for a message. */
export const listed = <Name extends string>(names: readonly Name[], maxLength = 200): ListOf<Name> =>
  (names.slice(0, 8).join(', ').slice(0, maxLength) + (names.length > 8 ? ', ...' : '')) as ListOf<Name>;

const MAX_FULL_NAMES = 30;

/** For names that the user must learn of. Of very many, it says how many it does not show. */
export const listedInFull = <Name extends string>(names: readonly Name[]): ListOf<Name> =>
  listedUpTo(names, MAX_FULL_NAMES, (name) => escapeInvisible(name.slice(0, 100))) as ListOf<Name>;

/** `a, b and 3 more` */
export function listedUpTo<T>(items: readonly T[], most: number, show: (item: T) => string): string {
  const more = items.length - most;
  return items.slice(0, most).map(show).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/** The names of so many classes. Those without one are called by their number. */
export const classNames = (names: readonly string[] | undefined, classes: number): readonly string[] =>
  Array.from({ length: classes }, (_, label) => names?.[label] ?? String(label));

/** Like `listed`, with room for longer names. */
export const preview = (names: readonly string[]): string => listed(names, 300);

/** Index of a name: an exact match, or else the only name that is equal after `fold`. -1 if there is none. */
export function indexOfName(names: readonly string[], wanted: string, fold = folded): number {
  const exact = names.indexOf(wanted);
  if (exact >= 0) return exact;
  const same = fold(wanted);
  const found = names.flatMap((name, i) => (fold(name) === same ? [i] : []));
  return found.length === 1 ? (found[0] as number) : -1;
}
