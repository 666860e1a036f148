/** Powers of ten or two by suffix. */
const DECIMAL: ReadonlyMap<string, number> = new Map([
  ['n', -9],
  ['u', -6],
  ['m', -3],
  ['', 0],
  ['k', 3],
  ['M', 6],
  ['G', 9],
  ['T', 12],
  ['P', 15],
  ['E', 18],
]);
const BINARY: readonly string[] = ['', 'Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'];
const GRAMMAR = /^([+-]?)([0-9]*)(?:\.([0-9]*))?(?:([KMGTPE]i)|([numkMGTPE]?)|[eE]([+-]?[0-9]{1,3}))$/;
/** Decimal places that are kept. */
const NANO = 9;
const ONE = 10n ** BigInt(NANO);
const MILLI = ONE / 1000n;
const MAX = (2n ** 63n - 1n) * ONE;

interface Quantity {
  /** The value in billionths. */
  readonly nanos: bigint;
  /** The notation, which is kept when the quantity is written. */
  readonly form: 'decimal' | 'binary' | 'exponent';
}

function parse(text: string): Quantity | undefined {
  const match = GRAMMAR.exec(text);
  if (match === null) return undefined;
  const [, sign, whole = '', fraction = '', binary, suffix = '', exponent] = match;
  if (whole === '' && fraction === '') return undefined;
  const digits = BigInt(whole + fraction);
  const power = NANO - fraction.length + (exponent === undefined ? (DECIMAL.get(suffix) ?? 0) : Number(exponent));
  const factor = binary === undefined ? 1n : 1024n ** BigInt(BINARY.indexOf(binary));
  const scaled =
    power >= 0 ? digits * factor * 10n ** BigInt(power) : dividedUp(digits * factor, 10n ** BigInt(-power));
  const capped = scaled > MAX ? MAX : scaled;
  const form = binary !== undefined ? 'binary' : exponent !== undefined ? 'exponent' : 'decimal';
  return { nanos: sign === '-' ? -capped : capped, form };
}

const dividedUp = (value: bigint, by: bigint): bigint => (value + by - 1n) / by;

/** Whether Kubernetes accepts the value as a quantity. */
export const isQuantity = (value: string | number): boolean => parse(String(value)) !== undefined;

/**
 * Normalises a quantity as the API server does: `1024Mi` to `1Gi`, `0.5` to `500m`. Undefined if it is invalid.
 * Source: apimachinery's resource.Quantity.
 * @param smallest unit to which values are rounded up
 */
export function canonicalQuantity(value: string | number, smallest: 'nano' | 'milli' = 'nano'): string | undefined {
  const quantity = parse(String(value));
  if (quantity === undefined) return undefined;
  const { form } = quantity;
  const nanos = smallest === 'milli' ? roundedUp(quantity.nanos, MILLI) : quantity.nanos;
  if (nanos === 0n) return '0';
  const size = nanos < 0n ? -nanos : nanos;
  if (form === 'binary' && size >= 1024n * ONE && size % ONE === 0n) return binaryText(nanos / ONE);
  return decimalText(nanos, form === 'exponent');
}

const roundedUp = (value: bigint, unit: bigint): bigint =>
  value < 0n ? -dividedUp(-value, unit) * unit : dividedUp(value, unit) * unit;

function binaryText(value: bigint): string {
  let [rest, power] = [value, 0];
  while (rest % 1024n === 0n && power < BINARY.length - 1) [rest, power] = [rest / 1024n, power + 1];
  return `${rest}${BINARY[power]}`;
}

function decimalText(nanos: bigint, asExponent: boolean): string {
  let [rest, power] = [nanos, -NANO];
  while (rest % 1000n === 0n && power < 18) [rest, power] = [rest / 1000n, power + 3];
  if (asExponent) return power === 0 ? `${rest}` : `${rest}e${power}`;
  return `${rest}${[...DECIMAL].find(([, exponent]) => exponent === power)?.[0] ?? ''}`;
}

/** Compares two quantities: negative if `a` is less than `b`. Invalid ones count as 0. */
export function compareQuantities(a: unknown, b: unknown): number {
  const [one, other] = [a, b].map((value) => parse(String(value))?.nanos ?? 0n);
  return one === other ? 0 : (one ?? 0n) < (other ?? 0n) ? -1 : 1;
}

/**
 * A quantity as a number in its base unit: bytes for memory and storage, cores for cpu. Exact up to 2^53.
 * @throws RangeError if the text is not a quantity
 */
export function parseQuantity(value: string | number): number {
  if (typeof value === 'number') return value;
  const amount = nanos(value);
  if (amount === undefined) {
    throw new RangeError(`"${value}" is not a quantity. Write a number and a unit such as 500m, 256Mi or 1Gi.`);
  }
  return Number(`${amount}e-${NANO}`);
}

/** A quantity in whole nano-units, rounded up as the API server does; undefined if it is not one. */
export const nanos = (value: string | number): bigint | undefined => parse(String(value))?.nanos;

/** Whether both are quantities with the same amount. */
export function sameQuantity(a: unknown, b: unknown): boolean {
  if ((typeof a !== 'string' && typeof a !== 'number') || (typeof b !== 'string' && typeof b !== 'number'))
    return false;
  const left = nanos(a);
  return left !== undefined && left === nanos(b);
}
