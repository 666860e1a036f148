/** The number of leading values that pass a test, by binary search. No value that passes may follow one that fails. */
export function countWhile(sorted: ArrayLike<number>, passes: (value: number) => boolean): number {
  let first = 0;
  for (let end = sorted.length; first < end; ) {
    const middle = (first + end) >>> 1;
    if (passes(sorted[middle] as number)) first = middle + 1;
    else end = middle;
  }
  return first;
}
