/** Says which flags would make an owner's file fit the Model. The owner decides, so a guess is only ever printed. Pure. */
import { folded, listed } from '../names.ts';
import { fromData, notData, type SafeText, safe } from '../safe-text.ts';
import { escapeInvisible } from '../text/control-characters.ts';
import { booleanOf } from '../text/values.ts';
import { mappingFlags } from './flags.ts';

/** Longer cells are no other spelling of a category. */
const MAX_VALUE_LENGTH = 100;
/** Fewer letters are a part of many names. */
const MIN_SHORT_NAME = 3;
/** Another unit changes mean and deviation by the same factor. Their ratios may differ by this one. */
const SAME_FACTOR = 1.6;
/** A known conversion is suggested if it is within this factor of the ratio. */
const NEAR_FACTOR = 1.25;
/** Inches, pounds, months, days, hours and minutes; glucose, cholesterol and creatinine in SI units; and prefixes. */
const CONVERSIONS = [2.54, 2.20462, 12, 365.25, 24, 60, 18.016, 38.67, 88.42, 10, 100, 1000, 1e6];

const wordsOf = (name: string): readonly string[] =>
  folded(name.slice(0, MAX_VALUE_LENGTH).replaceAll(/(?<=\p{Ll})(?=\p{Lu})/gu, ' ')).match(/[\p{L}\p{N}]+/gu) ?? [];

/** Whether a name is the other, its beginning or one of its words. Shared letters say nothing: "height" is much like "weight". */
function isShortName(short: readonly string[], long: readonly string[]): boolean {
  const [part, whole] = [short.join(''), long.join('')];
  if (part.length < MIN_SHORT_NAME) return part !== '' && part === whole;
  return long.includes(part) || (whole.startsWith(part) && !/^\p{N}/u.test(whole.slice(part.length)));
}

/** The only candidate with a related name. */
function likeliest(name: string, candidates: readonly string[]): string | undefined {
  const words = wordsOf(name);
  const [only, other] = candidates.filter((one) => {
    const theirs = wordsOf(one);
    return isShortName(words, theirs) || isShortName(theirs, words);
  });
  return other === undefined ? only : undefined;
}

/** @param unused the columns of the file that the Model does not take */
export function renameAdvice(name: string, unused: readonly string[]): SafeText {
  const named = unused.filter((one) => one !== '');
  const mine = likeliest(name, named);
  const flagFor = (from: string) => escapeInvisible(mappingFlags.rename(from, name));
  const flag = fromData(flagFor(mine?.slice(0, 253) ?? 'NAME'), notData(flagFor('NAME')));
  if (mine !== undefined) return safe`If it is column "${fromData(escapeInvisible(mine.slice(0, 60)))}", use ${flag}.`;
  const choice = named.length === 0 ? '' : safe`, where NAME is one of ${fromData(escapeInvisible(listed(named)))}`;
  return safe`If it has another name, use ${flag}${choice}.`;
}

/** @param missing `data.missing` of the Model */
export function missingColumnAdvice(name: string, unused: readonly string[], missing: string | undefined): SafeText {
  const flag = notData(escapeInvisible(mappingFlags.absent(name)));
  const absent =
    missing === 'fill'
      ? safe`If the file lacks it, use ${flag}.`
      : safe`With data.missing: fill, a file could lack it.`;
  return unused.some(Boolean) ? safe`${renameAdvice(name, unused)} ${absent}` : absent;
}

/** Only an abbreviation or a truth value is guessed: "illiterate" is much like "literate". */
export function spelledOut(value: string, known: readonly string[]): string | undefined {
  const truthOf = (text: string): number => (/^[01](\.0+)?$/.test(text) ? Number(text) : booleanOf(text));
  const isShortFor = (short: string, long: string): boolean => /^\p{L}+$/u.test(short) && long.startsWith(short);
  const [only, other] = known.filter(
    (name) =>
      truthOf(name) === truthOf(value) ||
      isShortFor(folded(value), folded(name)) ||
      (name.length === 1 && isShortFor(folded(name), folded(value))),
  );
  return other === undefined ? only : undefined;
}

/** For values of a column that are none of its categories or classes. */
export function mapAdvice(column: string, values: readonly string[], known: readonly string[]): SafeText {
  const rules = values.map((value) => ({ value: value.slice(0, MAX_VALUE_LENGTH), to: spelledOut(value, known) }));
  const flags = rules.map(({ value, to = 'NAME' }) => mappingFlags.map(column, [value], to)).join(' ');
  const choice = rules.every(({ to }) => to !== undefined)
    ? ''
    : safe`, where NAME is one of ${fromData(escapeInvisible(listed(known)))}`;
  return safe`For ${values.length === 1 ? 'another spelling' : 'other spellings'}, use ${fromData(escapeInvisible(flags), safe`--map`)}${choice}.`;
}

/** For such values that the owner knows to be none of them. Empty if all seem to be other spellings. */
export function acceptAdvice(column: string, values: readonly string[], known: readonly string[]): SafeText {
  const further = values.filter((value) => value.length <= MAX_VALUE_LENGTH && spelledOut(value, known) === undefined);
  if (further.length === 0) return safe``;
  const flags = further.map((value) => mappingFlags.unknown(column, value)).join(' ');
  return safe` To take them as empty cells without this warning, use ${fromData(escapeInvisible(flags), safe`--unknown`)}.`;
}

interface Moments {
  readonly mean: number;
  readonly deviation: number;
}

/** The factor that turns the numbers of `own` into those of `theirs`, if one does. A known conversion is preferred. */
export function likelyFactor(own: Moments, theirs: Moments): number | undefined {
  const apart = (a: number, b: number): number => Math.exp(Math.abs(Math.log(a / b)));
  const ofDeviations = theirs.deviation / own.deviation;
  const ratio = Math.abs(own.mean) > own.deviation ? theirs.mean / own.mean : ofDeviations;
  const fits = apart(ratio, ofDeviations) < SAME_FACTOR && Math.abs(own.mean * ratio - theirs.mean) < theirs.deviation;
  if (!fits) return undefined;
  const [known] = CONVERSIONS.flatMap((one) => [one, 1 / one])
    .filter((one) => apart(one, ratio) < NEAR_FACTOR)
    .sort((a, b) => apart(a, ratio) - apart(b, ratio));
  return Number(known?.toPrecision(5) ?? ratio.toPrecision(2));
}
