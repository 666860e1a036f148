/** The longest text that a template may write. It holds about 250,000 tokens. */
export const MAX_OUTPUT = 2 ** 20;
/** Costs are in characters. This is enough for a thousand messages with the templates of today's models. */
const BUDGET = 2 ** 26;
/** The cost of one step of the interpreter, or of one element of a list. */
export const STEP = 256;
const MAX_DEPTH = 32;

/** A value of the interpreter. Lists and dictionaries hold such values. */
export interface JinjaValue {
  readonly type: string;
  readonly value: unknown;
  readonly builtins?: ReadonlyMap<string, JinjaValue>;
}

/** Bounds the work and the memory of one rendering. Methods throw RangeError when it is used up. */
export class TemplateBudget {
  #left = BUDGET;

  /** Refuses in advance what would cost too much. */
  require(cost: number): void {
    if (!(cost <= this.#left)) throw new RangeError('it needs too many steps or too much memory');
  }

  spend(cost: number): void {
    this.require(cost);
    this.#left -= cost;
  }

  /** The size of a value when it is written out. A list that holds another one twice pays twice. */
  sizeOf({ value }: JinjaValue, depth = 0): number {
    if (typeof value === 'string') return limitedText(value).length;
    if (!Array.isArray(value) && !(value instanceof Map)) return 0;
    if (depth > MAX_DEPTH) throw new RangeError('it nests values too deeply');
    let size = 0;
    for (const [key, item] of value.entries()) {
      size += STEP + (typeof key === 'string' ? key.length : 0) + this.sizeOf(item, depth + 1);
      this.require(size);
    }
    return size;
  }

  /** For operations that may insert a text, or a number of spaces, at each place of their subject. */
  requireProduct(subject: JinjaValue, inserted: readonly JinjaValue[]): void {
    const lengths = inserted.map((one) => (typeof one.value === 'number' ? Math.abs(one.value) : this.sizeOf(one)));
    const size = this.sizeOf(subject) + 1;
    this.require(size * lengths.reduce((sum, length) => sum + length, 1));
  }
}

export function limitedText(text: string): string {
  if (text.length > MAX_OUTPUT) throw new RangeError(`it makes a text of more than ${MAX_OUTPUT} characters`);
  return text;
}
