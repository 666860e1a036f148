/** Computes with stored weights, a part at a time. IEEE 754 fixes each operation here, so all processors get the same bits. */
import { littleEndian } from '../../../../../lib/codec/index.ts';
import type { StoredFile } from '../../../../../lib/disk/index.ts';
import type { Term } from '../rules/parts.ts';
import { offsetsOf, partOf, type WeightStore } from './store.ts';
import { numbersOf } from './tensors.ts';

const numbersAt = (file: StoredFile, offset: number): Float32Array => numbersOf(partOf(file, offset));

/** The Euclidean distance. It is finite if all numbers are. */
export async function distanceOf(store: WeightStore, a: string, b: string): Promise<number> {
  using first = store.open(a);
  using second = store.open(b);
  let squares = 0;
  for await (const offset of offsetsOf(store.bytes))
    squares += squaresBetween(numbersAt(first, offset), numbersAt(second, offset));
  return Math.sqrt(squares);
}

/** Adds the changes of the terms to a base. Sums have 64 bits, so a small number survives beside a large one. @returns the digest */
export async function addChanges(store: WeightStore, base: string, terms: readonly Term[]): Promise<string> {
  using opened = new DisposableStack();
  const start = opened.use(store.open(base));
  const files = terms.map(({ digest, factor }) => ({ file: opened.use(store.open(digest)), factor }));
  async function* pieces(): AsyncIterable<Uint8Array> {
    for await (const offset of offsetsOf(store.bytes)) {
      const before = numbersAt(start, offset);
      const sums = new Float64Array(before);
      for (const { file, factor } of files) addChange(sums, before, numbersAt(file, offset), factor);
      yield littleEndian(new Float32Array(sums));
    }
  }
  return await store.put(pieces());
}

function squaresBetween(a: Float32Array, b: Float32Array): number {
  let squares = 0;
  for (let i = 0; i < a.length; i++) {
    const difference = (a[i] as number) - (b[i] as number);
    squares += difference * difference;
  }
  return squares;
}

function addChange(sums: Float64Array, before: Float32Array, after: Float32Array, factor: number): void {
  for (let i = 0; i < sums.length; i++)
    sums[i] = (sums[i] as number) + factor * ((after[i] as number) - (before[i] as number));
}
