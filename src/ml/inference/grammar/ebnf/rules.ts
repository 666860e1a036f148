/** Characters of a grammar. This bounds the memory for writing it. */
const MAX_SIZE = 2 ** 20;
/** Each repetition is a rule. Higher upper bounds are lowered to this, which keeps answers valid. */
const MAX_REPETITIONS = 4096;

export const EMPTY = '""';

/** A schema cannot be enforced. The message is for the client. */
export class SchemaError extends Error {
  override readonly name = 'SchemaError';
}

/** Both ends are included. */
export type Range = readonly [first: number, last: number];

/** What a class such as `[a-z]` matches: bytes in our version of XGrammar, and code points in that of vLLM. */
export type Alphabet = 'bytes' | 'codePoints';

/** Collects the rules of a grammar in the EBNF of XGrammar. Methods return expressions, and throw SchemaError if it gets too large. */
export class Rules {
  readonly alphabet: Alphabet;
  readonly #lines: string[] = [];
  readonly #byBody = new Map<string, string>();
  /** By rule: the bytes among the starts of its alternatives. */
  readonly #firstBytes = new Map<string, readonly number[]>();
  #size = 0;
  #emptyRules = 0;
  #declared = 0;

  constructor(alphabet: Alphabet) {
    this.alphabet = alphabet;
  }

  /** A new name, for a rule that is used before it is defined. */
  declare(): string {
    return `d${this.#declared++}`;
  }

  /** For rules that refer to each other. */
  define(name: string, alternatives: readonly string[]): string {
    const line = `${name} ::= ${this.#keptApart(name, alternatives).join(' | ')}`;
    this.#size += line.length;
    if (this.#size > MAX_SIZE) throw tooLarge();
    this.#lines.push(line);
    return name;
  }

  /** Equal rules are written once, since each takes time to compile. */
  choice(alternatives: readonly string[]): string {
    return this.recursive(() => alternatives);
  }

  recursive(alternativesOf: (self: string) => readonly string[]): string {
    const body = alternativesOf('self').join(' | ');
    const fresh = `r${this.#lines.length}`;
    const name = this.#byBody.get(body) ?? this.define(fresh, alternativesOf(fresh));
    this.#byBody.set(body, name);
    return name;
  }

  /** Some of the alternatives, and then `end`. XGrammar's own `{m,n}` is ambiguous for large numbers, which makes masks slow. */
  repeat(alternatives: readonly string[], [least, most]: Range, end = EMPTY): string {
    if (least > MAX_REPETITIONS) throw tooLarge();
    // The second rule keeps XGrammar from inlining the item, after which it would compute a mask for each repetition in advance.
    const item = this.choice([this.choice(alternatives)]);
    let rest = end;
    if (most === Infinity) rest = this.recursive((self) => [end, ...alternatives.map((one) => `${one} ${self}`)]);
    else
      for (let count = Math.min(most, MAX_REPETITIONS); count > least; count--)
        rest = this.choice([end, `${item} ${rest}`]);
    return this.choice([`${item} `.repeat(least) + rest]);
  }

  toString(): string {
    const empty = Array.from({ length: this.#emptyRules }, (_, at) => `e${at} ::= ${EMPTY}`);
    return [...this.#lines, ...empty].join('\n');
  }

  /**
   * This version of XGrammar merges equal starts and equal ends of alternatives at once, so that "aca" | "aac" | "aaa" matches "acc". So an
   * alternative that may start like an earlier one gets an empty rule of its own before it. Giving one to all would make masks slow.
   */
  #keptApart(name: string, alternatives: readonly string[]): readonly string[] {
    const taken = new Set<string | number>();
    let count = 0;
    const apart = alternatives.map((one) => {
      const starts = one === EMPTY ? [] : this.#startsOf(one.trimStart());
      if (starts === undefined || starts.some((start) => taken.has(start))) return `e${count++} ${one}`;
      for (const start of starts) taken.add(start);
      return one;
    });
    this.#emptyRules = Math.max(this.#emptyRules, count);
    this.#firstBytes.set(
      name,
      [...taken].filter((start) => typeof start === 'number'),
    );
    return apart;
  }

  /** The first byte of a literal or a `byteClass`, or a rule with its own first bytes, since it may be inlined. Undefined if not known. */
  #startsOf(expression: string): readonly (string | number)[] | undefined {
    const [, rule, hex, character] = /^(?:(\w+)|\[\\u(\w{4})|"(\\["\\]|[ !#-[\]-~]))/.exec(expression) ?? [];
    if (rule !== undefined) return [rule, ...(this.#firstBytes.get(rule) ?? [])];
    if (hex !== undefined) return [Number.parseInt(hex, 16)];
    return character === undefined ? undefined : [character.charCodeAt(character.length - 1)];
  }
}

const tooLarge = (): SchemaError =>
  new SchemaError('The grammar of the schema is too large. Use fewer properties, or lower bounds of lengths.');

/** @param text without control characters other than line breaks */
export const literal = (text: string): string => JSON.stringify(text);

/**
 * Matches one byte. This version of XGrammar reads a class as bytes, unless it has a single entry for a single code: that becomes the
 * UTF-8 of a character. So such an entry is written twice.
 */
export function byteClass(...ranges: readonly Range[]): string {
  const escaped = (byte: number): string => `\\u${byte.toString(16).padStart(4, '0')}`;
  return `[${ranges.map(([first, last]) => escaped(first) + (first === last ? '' : '-') + escaped(last)).join('')}]`;
}

/** Matches one character, in the alphabet of code points. */
export function codePointClass(range: Range): string {
  return `[${range.map((code) => `\\U${code.toString(16).padStart(8, '0')}`).join('-')}]`;
}

/** The sequences of bytes from `low` to `high`, which are equally long, as products of ranges. @param all what bytes after the first can be */
export function sequencesBetween(low: readonly number[], high: readonly number[], all: Range): readonly Range[][] {
  const [[first, ...lowRest], [last, ...highRest]] = [low, high];
  if (first === undefined || last === undefined) return [[]];
  const after = (byte: number, from: readonly number[], to: readonly number[]): Range[][] =>
    sequencesBetween(from, to, all).map((rest) => [[byte, byte], ...rest]);
  if (first === last) return after(first, lowRest, highRest);
  const [lowest, highest] = [lowRest.map(() => all[0]), lowRest.map(() => all[1])];
  const whole: Range = [
    lowRest.every((byte) => byte === all[0]) ? first : first + 1,
    highRest.every((byte) => byte === all[1]) ? last : last - 1,
  ];
  return [
    ...(whole[0] > first ? after(first, lowRest, highest) : []),
    ...(whole[0] <= whole[1] ? [[whole, ...lowRest.map(() => all)]] : []),
    ...(whole[1] < last ? after(last, lowest, highRest) : []),
  ];
}

export const sequenceOf = (bytes: readonly Range[]): string => bytes.map((range) => byteClass(range)).join(' ');
