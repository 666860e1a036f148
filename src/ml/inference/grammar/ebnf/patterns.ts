import { type AST, RegExpParser } from '@eslint-community/regexpp';
import { anyCharacter, charactersOf, QUOTE } from './characters.ts';
import { EMPTY, type Range, type Rules } from './rules.ts';

/** The message continues "The schema has". */
export class PatternError extends Error {}

/** A part of a pattern: one of some characters, or one of some sequences, `count` times. */
type Part = { readonly count: Range } & (
  | { readonly characters: readonly string[] }
  | { readonly branches: readonly (readonly Part[])[] }
);

const ONE: Range = [1, 1];
/** The characters up to U+FFFF, each at the place of its code. Surrogates are replaced. It is made on first use. */
let plane: string | undefined;

/** Writes regular expressions as rules for the strings of JSON. */
export class Patterns {
  readonly #rules: Rules;

  constructor(rules: Rules) {
    this.#rules = rules;
  }

  /** The alternatives for strings with such lengths in which the pattern is found. @throws PatternError */
  stringsOf(pattern: string, lengths: Range): readonly string[] {
    const { alternatives, flags } = parsed(pattern);
    const anything: Part = { characters: anyCharacter(this.#rules), count: [0, Infinity] };
    return alternatives.map(({ elements }) => {
      const [hasStart, hasEnd] = [elements[0]?.raw === '^', elements.at(-1)?.raw === '$'];
      const parts = elements.slice(hasStart ? 1 : 0, hasEnd ? -1 : undefined).map((one) => this.#part(one, flags));
      if (!hasStart) parts.unshift(anything);
      if (!hasEnd) parts.push(anything);
      return `${QUOTE} ${this.#sequence(within(parts, lengths))} ${QUOTE}`;
    });
  }

  #sequence(parts: readonly Part[]): string {
    const alternativesOf = (part: Part): readonly string[] =>
      'characters' in part ? part.characters : part.branches.map((one) => this.#sequence(one));
    return parts.map((part) => this.#rules.repeat(alternativesOf(part), part.count)).join(' ') || EMPTY;
  }

  #part(node: AST.Element, flags: string): Part {
    if (node.type === 'Quantifier') return { ...this.#part(node.element, flags), count: [node.min, node.max] };
    if (node.type === 'Group' || node.type === 'CapturingGroup') {
      const branches = node.alternatives.map(({ elements }) => elements.map((one) => this.#part(one, flags)));
      return { branches, count: ONE };
    }
    const isCharacter = node.type !== 'Assertion' && node.type !== 'Backreference';
    const characters = isCharacter ? charactersOf(this.#rules, this.#codesOf(node, flags)) : [];
    if (characters.length === 0) throw new PatternError(`${node.raw.slice(0, 40)} in a pattern`);
    return { characters, count: ONE };
  }

  /** JavaScript's own engine says what a class contains. */
  #codesOf(node: AST.Element, flags: string): readonly Range[] {
    if (node.type === 'Character') return [[node.value, node.value]];
    plane ??= Array.from({ length: 0x10000 }, (_, code) => String.fromCharCode(code).toWellFormed()).join('');
    const runs = plane.matchAll(new RegExp(`${node.raw}+`, `g${flags}`));
    return Array.from(runs, ({ index, 0: run }) => [index, index + run.length - 1]);
  }
}

/** JSON Schema asks for the flag `u`, but many patterns have escapes such as `\_`, which are errors with it. */
function parsed(pattern: string): { readonly alternatives: readonly AST.Alternative[]; readonly flags: string } {
  const parser = new RegExpParser({ ecmaVersion: 2024 });
  for (const flags of ['u', '']) {
    try {
      const { alternatives } = parser.parsePattern(pattern, 0, pattern.length, { unicode: flags === 'u' });
      return { alternatives, flags };
    } catch (error) {
      if (!(error instanceof SyntaxError)) throw error;
    }
  }
  throw new PatternError('a pattern that is no regular expression of JavaScript');
}

function lengthsOf(parts: readonly Part[]): Range {
  let [shortest, longest] = [0, 0];
  for (const part of parts) {
    const once = 'characters' in part ? ONE : part.branches.flatMap(lengthsOf);
    shortest += Math.min(...once) * part.count[0];
    // Zero times infinity is NaN.
    longest += Math.max(...once) * part.count[1] || 0;
  }
  return [shortest, longest];
}

/** Narrows the counts until every match has such a length. */
function within(parts: readonly Part[], lengths: Range): readonly Part[] {
  let fitting = withLastCount(parts, lengths);
  for (let cap = lengths[1]; fitting === undefined && cap > 0 && cap < Infinity; ) {
    cap = Math.floor(0.9 * cap);
    const shorter = capped(parts, cap);
    if (lengthsOf(shorter)[1] <= lengths[1]) fitting = withLastCount(shorter, lengths);
  }
  if (fitting !== undefined) return fitting;
  throw new PatternError('minLength or maxLength together with this pattern or format');
}

/** Changes only the count of the last repeated character, if that is enough. */
function withLastCount(parts: readonly Part[], [least, most]: Range): readonly Part[] | undefined {
  const [shortest, longest] = lengthsOf(parts);
  if (shortest >= least && longest <= most) return parts;
  const at = parts.findLastIndex((part) => 'characters' in part && part.count[0] < part.count[1]);
  const part = parts[at];
  if (part === undefined) return undefined;
  const others = lengthsOf(parts.toSpliced(at, 1));
  const room = most === Infinity ? most : most - others[1];
  const count: Range = [Math.max(part.count[0], least - others[0]), Math.min(part.count[1], room)];
  return count[0] <= count[1] ? parts.with(at, { ...part, count }) : undefined;
}

/** Repetitions of repetitions get a lower limit, since their lengths multiply. */
function capped(parts: readonly Part[], cap: number): readonly Part[] {
  return parts.map((part) => {
    const [least, most] = part.count;
    const count: Range = [least, Math.max(least, Math.min(most, hasRepetition(part) ? Math.ceil(cap / 8) : cap))];
    return 'characters' in part
      ? { ...part, count }
      : { branches: part.branches.map((one) => capped(one, cap)), count };
  });
}

const hasRepetition = (part: Part): boolean =>
  'branches' in part && part.branches.flat().some((inner) => inner.count[1] > 1 || hasRepetition(inner));
