/** Computes with stored weights, a part at a time. All processors get the same bits. */
import { ROUND_PART_BYTES } from '../../../../member-protocols.ts';
import type { Term } from '../rules/parts.ts';
import { blocksOf, kernels, type Readable } from './kernels.ts';
import { offsetsOf, partBytesAt, partOf, type WeightStore } from './store.ts';

/** The Euclidean distance. It is finite if all numbers are. */
export async function distanceOf(store: WeightStore, a: string, b: string): Promise<number> {
  using first = store.open(a);
  using second = store.open(b);
  const { sums, readBase, readOther, addSquares } = kernels();
  const used = sums.subarray(0, store.bytes / 4);
  let squares = 0;
  for await (const offset of offsetsOf(store.bytes)) {
    used.fill(0);
    for (const { at, size } of blocksOf(partBytesAt(offset, store.bytes))) {
      readBase(first, offset + at, size);
      readOther(second, offset + at, size);
      addSquares();
    }
    squares += sumOf(used);
  }
  return Math.sqrt(squares);
}

/** Adds the changes of the terms to a base. Each piece lasts until the next is asked for. */
export async function* sumOfChanges(
  store: WeightStore,
  base: string,
  terms: readonly Term[],
): AsyncIterable<Uint8Array> {
  using opened = new DisposableStack();
  const start = opened.use(store.open(base));
  const files = terms.map(({ digest, factor }) => ({ file: opened.use(store.open(digest)), factor }));
  const memory = new Uint8Array(Math.min(ROUND_PART_BYTES, store.bytes));
  for await (const offset of offsetsOf(store.bytes)) {
    const changes = files.map((one) => ({ ...one, offset }));
    yield addInto(memory.subarray(0, partBytesAt(offset, store.bytes)), { file: start, offset }, changes);
  }
}

/** Stores that sum. @returns the digest */
export const addChanges = (store: WeightStore, base: string, terms: readonly Term[]): Promise<string> =>
  store.holding([base, ...terms.map(({ digest }) => digest)], () => store.put(sumOfChanges(store, base, terms)));

/**
 * Adds an earlier change to a later base. No weight moves beyond the value that the change gave it, or rounds with late changes would swing
 * and diverge. For example, after a change from 0 to 3, the bases -1, 2 and 4 become 2, 3 and 4.
 * @returns the digest
 */
export async function repeatChange(
  store: WeightStore,
  change: { readonly from: string; readonly to: string },
  base: string,
): Promise<string> {
  using opened = new DisposableStack();
  const reader = (digest: string): ((offset: number) => Float32Array) => {
    const file = opened.use(store.open(digest));
    return (offset) => new Float32Array(partOf(file, offset).buffer);
  };
  const [readFrom, readTo, readBase] = [reader(change.from), reader(change.to), reader(base)];
  async function* pieces(): AsyncIterable<Uint8Array> {
    for await (const offset of offsetsOf(store.bytes))
      yield new Uint8Array(repeatInto(readBase(offset), readFrom(offset), readTo(offset)).buffer);
  }
  return await store.put(pieces());
}

function repeatInto(base: Float32Array, from: Float32Array, to: Float32Array): Float32Array {
  for (let i = 0; i < base.length; i++) {
    const [now, goal] = [base[i] as number, to[i] as number];
    const moved = now + (goal - (from[i] as number));
    base[i] = Math.max(Math.min(now, moved), Math.min(Math.max(now, moved), goal));
  }
  return base;
}

/** The weights that begin at this byte of a file. */
interface Stretch {
  readonly file: Readable;
  readonly offset: number;
}

/** Fills an array with a base plus the changes from it to other weights. Sums have 64 bits, so a small number survives beside a large one. */
export function addInto(
  into: Uint8Array,
  base: Stretch,
  changes: readonly (Stretch & { readonly factor: number })[],
): Uint8Array {
  const { readBase, readOther, beginSums, addChange, rounded } = kernels();
  for (const { at, size } of blocksOf(into.length)) {
    readBase(base.file, base.offset + at, size);
    beginSums();
    for (const { file, offset, factor } of changes) {
      readOther(file, offset + at, size);
      addChange(factor);
    }
    into.set(rounded(), at);
  }
  return into;
}

function sumOf(values: Float64Array): number {
  const { length } = values;
  let sum = 0;
  for (let i = 0; i < length; i++) sum += values[i] as number;
  return sum;
}
