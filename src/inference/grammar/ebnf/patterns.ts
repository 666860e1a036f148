import { type AST, RegExpParser } from '@eslint-community/regexpp';
import { anyCharacter, charactersOf, QUOTE } from './characters.ts';
import { EMPTY, type Range, type Rules } from './rules.ts';

/** The message continues "The schema has". */
export class PatternError extends Error {}

/** A part of a pattern: one of its alternatives, `count` times. */
interface Part {
  readonly alternatives: readonly string[];
  /** Characters of one repetition. */
  readonly lengths: Range;
  readonly count: Range;
}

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
    const anything: Part = { alternatives: anyCharacter(this.#rules), lengths: ONE, count: [0, Infinity] };
    return alternatives.map(({ elements }) => {
      const [hasStart, hasEnd] = [elements[0]?.raw === '^', elements.at(-1)?.raw === '$'];
      const parts = elements.slice(hasStart ? 1 : 0, hasEnd ? -1 : undefined).map((one) => this.#part(one, flags));
      // A pattern without any anchor is usually meant for the whole string.
      if (hasStart && !hasEnd) parts.push(anything);
      if (hasEnd && !hasStart) parts.unshift(anything);
      return `${QUOTE} ${this.#sequence(within(parts, lengths))} ${QUOTE}`;
    });
  }

  #sequence(parts: readonly Part[]): string {
    return parts.map(({ alternatives, count }) => this.#rules.repeat(alternatives, count)).join(' ') || EMPTY;
  }

  #part(node: AST.Element, flags: string): Part {
    if (node.type === 'Quantifier') return { ...this.#part(node.element, flags), count: [node.min, node.max] };
    if (node.type === 'Group' || node.type === 'CapturingGroup') {
      const branches = node.alternatives.map(({ elements }) => elements.map((one) => this.#part(one, flags)));
      const all = branches.flatMap(lengthsOf);
      const alternatives = branches.map((parts) => this.#sequence(parts));
      return { alternatives, lengths: [Math.min(...all), Math.max(...all)], count: ONE };
    }
    const isCharacter = node.type !== 'Assertion' && node.type !== 'Backreference';
    const alternatives = isCharacter ? charactersOf(this.#rules, this.#codesOf(node, flags)) : [];
    if (alternatives.length === 0) throw new PatternError(`${node.raw.slice(0, 40)} in a pattern`);
    return { alternatives, lengths: ONE, count: ONE };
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
  // Zero times infinity is NaN.
  const sum = (end: 0 | 1): number =>
    parts.reduce((all, { lengths, count }) => all + (lengths[end] * count[end] || 0), 0);
  return [sum(0), sum(1)];
}

/** Bounds the length of a match by the count of its last repeated character. */
function within(parts: readonly Part[], [least, most]: Range): readonly Part[] {
  const [shortest, longest] = lengthsOf(parts);
  if (shortest >= least && longest <= most) return parts;
  const at = parts.findLastIndex(({ lengths, count }) => lengths.every((one) => one === 1) && count[0] < count[1]);
  const part = parts[at];
  if (part !== undefined) {
    const others = lengthsOf(parts.toSpliced(at, 1));
    const room = most === Infinity ? most : most - others[1];
    const count: Range = [Math.max(part.count[0], least - others[0]), Math.min(part.count[1], room)];
    if (count[0] <= count[1]) return parts.with(at, { ...part, count });
  }
  throw new PatternError('minLength or maxLength together with this pattern or format');
}
