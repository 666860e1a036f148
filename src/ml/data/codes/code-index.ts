/** Finds a cell among thousands of codes in constant time. Pure. */
import { folded, plainText } from '../names.ts';

/** Longer numbers can differ and yet be the same float. */
const MAX_DIGITS = 15;
const DECIMAL = /^[+-]?(\d+(\.\d*)?|\.\d+)$/;

interface CodeIndex {
  readonly exact: ReadonlyMap<string, number>;
  /** By `looseKey`. -1 where several codes have the same one. */
  readonly loose: ReadonlyMap<string | number, number>;
}

const indexes = new WeakMap<readonly string[], CodeIndex>();

/** Files differ in letter case, and the code 7.0 of one format is 7 in another. But 12E3 is not 12000. */
function looseKey(text: string): string | number {
  const isNumber = DECIMAL.test(text) && text.replaceAll(/\D/g, '').length <= MAX_DIGITS;
  return isNumber ? Number(text) : folded(text);
}

function indexOf(codes: readonly string[]): CodeIndex {
  const loose = new Map<string | number, number>();
  for (const [at, key] of codes.map(looseKey).entries()) loose.set(key, loose.has(key) ? -1 : at);
  const index = { exact: new Map(codes.map((code, at) => [code, at])), loose };
  indexes.set(codes, index);
  return index;
}

/** Index of a code, also in another spelling if that is unambiguous; -1 if there is none. */
export function codeOf(cell: string, codes: readonly string[]): number {
  const { exact, loose } = indexes.get(codes) ?? indexOf(codes);
  const text = plainText(cell);
  return exact.get(text) ?? loose.get(looseKey(text)) ?? -1;
}
