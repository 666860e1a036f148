import { isObject, type Json, snakeCase } from './layer-json.ts';

/** How to read one argument of a layer. */
export interface Argument {
  /** The value if the argument is absent or null. Without one it is required. */
  readonly fallback?: Json | undefined;
  /** The normal form of a value; undefined if it is not supported. */
  read(value: Json, isKeras3: boolean): Json | undefined;
  /** Completes "... but must be". */
  readonly expected: string;
  /** What release 0.2.0 did with the other values: it ignored them, or used what this function returns. Default: it failed. */
  readonly earlier?: 'ignored' | ((value: Json) => Json | undefined);
  /** Whether no supported value changes a result, so that the argument is left out of the graph. */
  readonly isInert?: boolean;
}
export type Arguments = Readonly<Record<string, Argument>>;

/** Decimals may be text, as everywhere in a spec. */
export function numberOf(value: Json | undefined): number | undefined {
  const found = typeof value === 'string' && value.trim() !== '' ? Number(value) : value;
  return typeof found === 'number' && Number.isFinite(found) ? found : undefined;
}

export function decimal(expected: string, holds: (value: number) => boolean, fallback?: number | null): Argument {
  const read = (value: Json): number | undefined => {
    const found = numberOf(value);
    return found !== undefined && holds(found) ? found : undefined;
  };
  return { read, expected, fallback };
}

export const anyNumber = (fallback?: number): Argument => decimal('a number', () => true, fallback);
export const notNegative = (fallback: number | null): Argument => decimal('at least 0', (x) => x >= 0, fallback);
export const rate = (fallback?: number): Argument =>
  decimal('at least 0 and below 1', (x) => x >= 0 && x < 1, fallback);
export const whole = (fallback: number | null): Argument => decimal('a whole number', Number.isSafeInteger, fallback);

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) > 0;

export const count = (fallback?: number): Argument => ({
  fallback,
  read: (value) => (isCount(value) ? value : undefined),
  expected: 'a whole number above zero',
});

/** One size for each of `rank` dimensions, or one for all. */
export const sizes = (rank: number, fallback?: number | null): Argument => ({
  fallback: typeof fallback === 'number' ? new Array(rank).fill(fallback) : fallback,
  read(value) {
    const list = Array.isArray(value) ? value : new Array<Json>(rank).fill(value);
    return list.length === rank && list.every(isCount) ? list : undefined;
  },
  expected: `a whole number above zero, or a list of ${rank}`,
});

export const listOf = (item: Argument, expected: string): Argument => ({
  read(value, isKeras3) {
    const items = Array.isArray(value) && value.length > 0 ? value.map((one) => item.read(one, isKeras3)) : [undefined];
    return items.includes(undefined) ? undefined : (items as Json[]);
  },
  expected,
});

export const oneOrList = (item: Argument): Argument => ({
  ...item,
  read: (value, isKeras3) => (Array.isArray(value) ? listOf(item, '') : item).read(value, isKeras3),
  expected: `${item.expected}, or a list of them`,
});

export const flag = (fallback: boolean): Argument => ({
  fallback,
  read: (value) => (typeof value === 'boolean' ? value : undefined),
  expected: 'true or false',
  earlier: Boolean,
});

/** One of some words. The first is the default. */
export const choice = (...words: readonly [string, ...string[]]): Argument => ({
  fallback: words[0],
  read: (value) => (typeof value === 'string' ? words.find((word) => word === snakeCase(value)) : undefined),
  expected: words.join(' or '),
});

/** An argument that is supported only with its default in Keras. */
export const only = (fallback: Json): Argument => ({
  fallback,
  read: (value) => (value === fallback ? value : undefined),
  expected: `${JSON.stringify(fallback)}, since other values are not supported`,
  earlier: 'ignored',
  isInert: true,
});

/** An argument that changes no result, such as a name, or a hint on how to compute. */
export const INERT: Argument = { fallback: null, read: (value) => value, expected: 'anything', isInert: true };

/** A type, or a policy of Keras 3. */
export const dtype = (...names: readonly string[]): Argument => ({
  ...only(null),
  read(value) {
    const name = isObject(value) && isObject(value.config) ? value.config.name : value;
    return names.find((one) => one === name);
  },
  expected: names.join(' or '),
});

const ACTIVATIONS =
  'linear relu relu6 elu selu gelu silu mish sigmoid tanh softplus softsign softmax log_softmax'.split(' ');

export const activation = (fallback = 'linear'): Argument => ({
  fallback,
  read(value, isKeras3) {
    const given = isObject(value) ? (value.class_name ?? value.className) : value;
    const name = typeof given === 'string' && !/^[A-Z]/.test(given) ? snakeCase(given) : '';
    // Keras 3 has changed the slope of this function.
    if (name === 'hard_sigmoid' && !isKeras3) return 'keras2_hard_sigmoid';
    return name === 'swish' ? 'silu' : ACTIVATIONS.find((one) => one === name);
  },
  expected: `one of ${ACTIVATIONS.join(', ')}`,
  earlier: (value) => (value === 'hard_sigmoid' ? 'keras2_hard_sigmoid' : undefined),
});
