/** Finds a cell among thousands of codes in constant time. Pure. */
import { folded, plainText } from '../names.ts';
import { plainNumber } from '../text/values.ts';

interface CodeIndex {
  readonly exact: ReadonlyMap<string, number>;
  /** By `looseKey`. -1 where several codes have the same one. */
  readonly loose: ReadonlyMap<string | number, number>;
}

const indexes = new WeakMap<readonly string[], CodeIndex>();

/** Files differ in letter case, and the code 7.0 of one format is 7 in another. */
function looseKey(text: string): string | number {
  const value = plainNumber(text);
  return Number.isNaN(value) ? folded(text) : value;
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
