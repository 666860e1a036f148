/** Numbers with a unit: 35 %, $1,200 or 12 kg. Pure. */

import { fromData, notData, type SafeText, safe } from '../safe-text.ts';
import type { SourceColumn } from '../schema.ts';

const PREFIXED = /^([-+]?)(\p{Sc}) ?([-+]?\d.*)$/u;
const SUFFIXED = /^([-+]?\d.*?) ?(%|\p{Sc})$/u;
/** A currency sign before a number, or a sign or short unit after it: $1,200 or 35 % or 12kg. */
const WITH_UNIT = /^(\p{Sc}?) ?[-+]?\d[\d.,' ]*?( ?(?:%|\p{Sc}|[a-zµ°]{1,4}[²³]?))?$/iu;
/** A number in quotes, as a formula, or with underscores: '12' or ="012" or 1_000. */
const DISGUISED = /^(?:=?["'‘’“”„«»`]+[-+]?\d[\d.,]*["'‘’“”„«»`]*|\d{1,3}(?:_\d{3})+)$/;
/** With fewer categories a warning would often be wrong, as for "1st" and "2nd". */
const MIN_CATEGORIES = 3;

/** A cell with a currency or percent sign, split into the sign and the rest; undefined if it has none. */
export function splitUnit(cell: string): { readonly unit: string; readonly number: string } | undefined {
  const last = cell.charCodeAt(cell.length - 1);
  const first = cell.charCodeAt(0);
  // A quick check, since most cells are numbers or words.
  if (
    first !== 0x24 &&
    first !== 0x2d &&
    first !== 0x2b &&
    first < 0x80 &&
    last !== 0x25 &&
    last !== 0x24 &&
    last < 0x80
  )
    return undefined;
  const before = PREFIXED.exec(cell);
  if (before !== null) return { unit: before[2] ?? '', number: `${before[1]}${before[3]}` };
  const after = SUFFIXED.exec(cell);
  return after === null ? undefined : { unit: after[2] ?? '', number: after[1] ?? '' };
}

/** Notes for the user on the units in a column. */
export function unitNotes(name: SafeText, { unit, codes = [], categories = codes }: SourceColumn): readonly SafeText[] {
  const column = safe`Column ${name}`;
  if (unit !== undefined) return [safe`${column} has numbers with ${notData(unit)}, which are used without it.`];
  const shown = safe`such as "${fromData(categories[0]?.slice(0, 40))}", which are used as categories`;
  if (categories.length < MIN_CATEGORIES) return [];
  if (categories.every((text) => DISGUISED.test(text))) {
    return [
      safe`${column} has numbers with other characters, ${shown}. To use them as numbers, remove these characters.`,
    ];
  }
  const units = new Set(categories.map((text) => unitOf(text)));
  const [only] = units;
  if (units.size !== 1 || only === undefined || only === '') return [];
  return [safe`${column} has numbers with a unit, ${shown}. To use them as numbers, remove the unit from the cells.`];
}

/** The unit of a number, also one of letters; empty if it has none, undefined for other texts. */
export function unitOf(text: string): string | undefined {
  const found = WITH_UNIT.exec(text);
  return found === null ? undefined : `${found[1] ?? ''}${found[2]?.trim() ?? ''}`;
}
