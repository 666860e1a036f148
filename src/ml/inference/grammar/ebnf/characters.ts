/** Sets of characters, as they are written in the strings of JSON. */
import { byteClass, codePointClass, literal, type Range, type Rules, sequenceOf, sequencesBetween } from './rules.ts';

export const QUOTE = literal('"');

const PLAIN: readonly Range[] = [
  [0x20, 0x21],
  [0x23, 0x5b],
  [0x5d, 0x7f],
];
const ESCAPED = [...'"\\\b\f\n\r\t'];
/** By their length in UTF-8, and without surrogates. */
const WIDE: readonly Range[] = [
  [0x80, 0x7ff],
  [0x800, 0xd7ff],
  [0xe000, 0xffff],
  [0x10000, 0x10ffff],
];
const CONTINUATION: Range = [0x80, 0xbf];
/** Without their backslash. A surrogate can be escaped only in a pair. */
const OTHER_ESCAPES = [
  '"/"',
  '"u" [0-9a-cefA-CEF] H H H',
  '"u" [dD] [0-7] H H',
  '"u" [dD] [89abAB] H H "\\\\u" [dD] [c-fC-F] H H',
].map((one) => one.replaceAll('H', '[0-9a-fA-F]'));

/** The alternatives for one of these code points. There may be none. */
export function charactersOf(
  rules: Rules,
  ranges: readonly Range[],
  moreEscapes: readonly string[] = [],
): readonly string[] {
  const has = (code: number): boolean => ranges.some(([first, last]) => first <= code && code <= last);
  const plain = common(ranges, PLAIN);
  const escapes = ESCAPED.filter((one) => has(one.charCodeAt(0)))
    .map((one) => literal(JSON.stringify(one).charAt(2)))
    .concat(moreEscapes);
  const others = [
    ...(escapes.length > 0 ? [`${literal('\\')} ${rules.choice(escapes)}`] : []),
    ...common(ranges, WIDE).flatMap(([first, last]) =>
      rules.alphabet === 'bytes'
        ? sequencesBetween(utf8(first), utf8(last), CONTINUATION).map(sequenceOf)
        : codePointClass([first, last]),
    ),
  ];
  return [...(plain.length > 0 ? [byteClass(...plain)] : []), ...(others.length > 0 ? [rules.choice(others)] : [])];
}

export const anyCharacter = (rules: Rules): readonly string[] => charactersOf(rules, [[0, 0x10ffff]], OTHER_ESCAPES);

export const anyString = (rules: Rules, lengths: Range = [0, Infinity]): string =>
  `${QUOTE} ${rules.repeat(anyCharacter(rules), lengths, QUOTE)}`;

const utf8 = (code: number): readonly number[] => [...Buffer.from(String.fromCodePoint(code))];

const common = (some: readonly Range[], others: readonly Range[]): readonly Range[] =>
  some
    .flatMap((one) => others.map((other): Range => [Math.max(one[0], other[0]), Math.min(one[1], other[1])]))
    .filter(([first, last]) => first <= last);
