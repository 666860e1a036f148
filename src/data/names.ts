/** Compares the names of columns, categories and classes, and lists them for messages. Pure. */

/** Characters that are not shown, such as marks of the writing direction. Those that join letters are not among them. */
const INVISIBLE = /[\u00ad\u200b\u200e\u200f\u202a-\u202e\u2060\u2066-\u2069\ufeff]/g;

/** More combining marks in a row than any language has (Unicode's Stream-Safe Text Format). */
const MANY_MARKS = /[\p{M}\uff9e\uff9f]{31}/u;

/** A text in a normal form of Unicode. Long runs of combining marks prevent it, because sorting them takes quadratic time. */
export const normalized = (text: string, form: 'NFC' | 'NFKC'): string =>
  MANY_MARKS.test(text) ? text : text.normalize(form);

/** A text without invisible characters, with plain blanks, and with accents in their usual encoding. */
export const plainText = (text: string): string =>
  /^[ -~]*$/.test(text)
    ? text
    : normalized(text, 'NFC')
        .replace(INVISIBLE, '')
        .replace(/\p{Zs}/gu, ' ')
        .trim();

/** A name in a form that is equal for all letter cases and equivalent Unicode characters. */
export const folded = (name: string): string => normalized(plainText(name), 'NFKC').toLowerCase();

/** The first names of a list, for a message. */
export const listed = (names: readonly string[]): string =>
  names.slice(0, 8).join(', ').slice(0, 200) + (names.length > 8 ? ', ...' : '');

/** Index of a name: an exact match, or else the only name that is equal after `fold`. -1 if there is none. */
export function placeOf(names: readonly string[], wanted: string, fold = folded): number {
  const exact = names.indexOf(wanted);
  if (exact >= 0) return exact;
  const same = fold(wanted);
  const found = names.flatMap((name, i) => (fold(name) === same ? [i] : []));
  return found.length === 1 ? (found[0] as number) : -1;
}
