/** Rules for text that the model writes freely, until a marker begins something else. Markers are ASCII. */
import { byteClass, EMPTY, literal, type Range, type Rules } from './rules.ts';

const WHITE_SPACE = ' \n\t';

interface UntilOptions {
  /** Its first character occurs only once in it. */
  readonly marker: string;
  readonly after: string;
  /** Whether the text may also end without the marker. */
  readonly mayEnd: boolean;
}

/** Any text up to a marker, and what follows that. `trimmed` is the same without a space at the start. */
export function textUntil(rules: Rules, { marker, after, mayEnd }: UntilOptions): Record<'any' | 'trimmed', string> {
  const name = rules.declare();
  const having = (characters: number): string => `${name}_${characters}`;
  const start = marker.charAt(0);
  const otherwise = (expected: string): readonly string[] => [
    ...(mayEnd ? [EMPTY] : []),
    `${anyBut(rules, start + expected)} ${having(0)}`,
    `${literal(start)} ${having(1)}`,
  ];
  rules.define(having(0), otherwise(''));
  for (let at = 1; at < marker.length; at++)
    rules.define(having(at), [`${literal(marker.charAt(at))} ${having(at + 1)}`, ...otherwise(marker.charAt(at))]);
  rules.define(having(marker.length), [after]);
  return { any: having(0), trimmed: rules.choice(otherwise(' ')) };
}

/**
 * Any text without a space at the start, unless it begins with a marker. White space within a marker is skipped.
 * @param markers with what follows each
 */
export function textUnless(rules: Rules, markers: ReadonlyMap<string, string>): string {
  const anything = rules.recursive((self) => [EMPTY, `${anyBut(rules, '')} ${self}`]);
  const having = (read: string): string => {
    const after = markers.get(read);
    if (after !== undefined) return after;
    const next = [
      ...new Set([...markers.keys()].flatMap((one) => (one.startsWith(read) ? one.charAt(read.length) : []))),
    ];
    const steps = next.map((character) => `${literal(character)} ${having(read + character)}`);
    const other = `${anyBut(rules, next.join('') + (read === '' ? ' ' : WHITE_SPACE))} ${anything}`;
    const spaces = read === '' ? [] : [classOf(WHITE_SPACE)];
    return rules.recursive((self) => [EMPTY, ...steps, other, ...spaces.map((space) => `${space} ${self}`)]);
  };
  return having('');
}

const classOf = (characters: string): string =>
  byteClass(...[...Buffer.from(characters)].map((code): Range => [code, code]));

function anyBut({ alphabet }: Rules, characters: string): string {
  if (alphabet === 'codePoints') return `[^${classOf(`\0${characters}`).slice(1)}`;
  const ends = [...Buffer.from(characters).sort(), 256];
  const ranges = ends.map((end, at): Range => [(ends[at - 1] ?? -1) + 1, end - 1]);
  return byteClass(...ranges.filter(([first, last]) => first <= last));
}
