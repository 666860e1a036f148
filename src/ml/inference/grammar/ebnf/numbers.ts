import { EMPTY, type Range, type Rules, sequenceOf, sequencesBetween } from './rules.ts';

/** Digits before and after the point. Without a limit, a model could write digits for ever. */
const MAX_DIGITS = 19;
const MAX_DECIMALS = 15;
const DIGITS: Range = [0x30, 0x39];

interface Bounds {
  readonly minimum?: number | undefined;
  readonly maximum?: number | undefined;
  readonly exclusiveMinimum?: number | undefined;
  readonly exclusiveMaximum?: number | undefined;
}

/** The alternatives for the numbers within bounds. There may be none. */
export function numbersOf(rules: Rules, bounds: Bounds, isInteger: boolean): readonly string[] {
  const { minimum = -Infinity, maximum = Infinity, exclusiveMinimum = -Infinity, exclusiveMaximum = Infinity } = bounds;
  const decimals = isInteger ? 0 : MAX_DECIMALS;
  const low = firstThat((value) => value >= minimum && value > exclusiveMinimum, decimals);
  const high = firstThat((value) => value > maximum || value >= exclusiveMaximum, decimals) - 1n;
  const numbers = [
    ...unsigned(rules, low > 0n ? low : 0n, high, decimals),
    ...unsigned(rules, high < 0n ? -high : 1n, -low, decimals).map((one) => `"-" ${one}`),
  ];
  if (isInteger || [minimum, maximum, exclusiveMinimum, exclusiveMaximum].some(Number.isFinite)) return numbers;
  return [`${rules.choice(numbers)} ([eE] ("+" | "-")? [0-9] [0-9]?)?`];
}

/** Bisects the numbers that can be written, in units of the last decimal. It compares them as clients do: rounded to doubles. */
function firstThat(holds: (value: number) => boolean, decimals: number): bigint {
  let high = 10n ** BigInt(MAX_DIGITS + decimals);
  let low = 1n - high;
  while (low < high) {
    const middle = (low + high) >> 1n;
    if (holds(Number(`${middle}e-${decimals}`))) high = middle;
    else low = middle + 1n;
  }
  return low;
}

function unsigned(rules: Rules, low: bigint, high: bigint, decimals: number): readonly string[] {
  const digitsOf = (value: bigint): number[] => [...Buffer.from(String(value).padStart(decimals + 1, '0'))];
  const alternatives: string[] = [];
  for (let from = low; from <= high; ) {
    const { length } = digitsOf(from);
    const longer = 10n ** BigInt(length);
    for (const digits of sequencesBetween(digitsOf(from), digitsOf(high < longer ? high : longer - 1n), DIGITS))
      alternatives.push(written(rules, digits, length - decimals));
    from = longer;
  }
  return alternatives;
}

/** Zeros at the end of the fraction can be left out. Numbers share the rules for equal ends. */
function written(rules: Rules, digits: readonly Range[], point: number): string {
  return digits.reduceRight((rest, digit, at) => {
    const mayEnd = at >= point && digits.slice(at).every(([first]) => first === DIGITS[0]);
    return rules.choice([`${at === point ? '"." ' : ''}${sequenceOf([digit])} ${rest}`, ...(mayEnd ? [EMPTY] : [])]);
  }, EMPTY);
}
