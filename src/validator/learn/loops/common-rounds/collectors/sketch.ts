/**
 * A count sketch (Charikar, Chen and Farach-Colton 2002) shrinks weights to 1024 numbers. Each weight is multiplied by a random factor near
 * 1 or -1, and added to a random bucket. The sketch of a sum is the sum of the sketches, and a sketch is about as long as its weights. So
 * members can check a sum without its terms, if nobody knew the seed when the sum was fixed.
 */
import { createCipheriv } from 'node:crypto';
import type { StoredFile } from '../../../../../lib/disk/index.ts';
import { blocksOf, kernels } from '../weights/kernels.ts';
import { offsetsOf, partBytesAt } from '../weights/store.ts';

const BUCKETS = 1024;
/** Each *row* of as many weights as there are buckets takes its factors from a random place in a table, and begins at a random bucket. */
const PLACES = 4096;
const TABLE = PLACES + BUCKETS;
/** With factors of only 1 and -1, two equal errors in one bucket would cancel half of the time. */
const SPREAD = 0.25;
/** The sketch of a change may be this many times as long as the change. Others are usually within a tenth of it. */
const MAX_STRETCH = 1 + SPREAD;
/** Four times the most that rounding a sum to float32 can change, as a share of its length. */
const ROUNDING = 2 ** -22;

export type Sketch = Float64Array;
export const SKETCH_BYTES = BUCKETS * Float64Array.BYTES_PER_ELEMENT;

/** @param seed 32 bytes */
export async function sketchOf(file: StoredFile, seed: Uint8Array): Promise<Sketch> {
  const stream = createCipheriv('aes-256-ctr', seed, new Uint8Array(16));
  const random = (words: number): Buffer => stream.update(new Uint8Array(4 * words));
  const table = tableOf(random(TABLE));
  const { sums, factors, readOther, addProducts } = kernels();
  const { bytes } = file;
  // A row that begins at a late bucket goes on beyond the last. Both halves are added in the end.
  const twice = new Float64Array(2 * BUCKETS);
  for await (const offset of offsetsOf(bytes)) {
    factors.set(table);
    sums.set(twice);
    for (const { at, size } of blocksOf(partBytesAt(offset, bytes))) {
      readOther(file, offset + at, size);
      const choices = random(Math.ceil(size / 4 / BUCKETS));
      for (let row = 0; 4 * row < choices.length; row++) {
        const [place, bucket] = [choices.readUInt16LE(4 * row), choices.readUInt16LE(4 * row + 2)];
        const count = Math.min(BUCKETS, size / 4 - row * BUCKETS);
        addProducts(count, bucket % BUCKETS, (place % PLACES) + TABLE * (place >> 15), row * BUCKETS);
      }
    }
    twice.set(sums.subarray(0, twice.length));
  }
  return plus(twice.subarray(0, BUCKETS), 1, twice.subarray(BUCKETS));
}

/** The second half is the first with the other sign, so that the mean of the factors cannot add up over many rows. */
function tableOf(drawn: Buffer): Float64Array {
  const table = new Float64Array(2 * TABLE);
  for (let at = 0; at < TABLE; at++) {
    const unit = drawn.readInt32LE(4 * at) / 2 ** 31;
    const factor = (unit < 0 ? -1 : 1) * (1 - SPREAD) + 2 * SPREAD * unit;
    [table[at], table[TABLE + at]] = [factor, -factor];
  }
  return table;
}

export const plus = (a: Sketch, factor: number, b: Sketch): Sketch =>
  a.map((value, at) => value + factor * (b[at] as number));

const lengthOf = (sketch: Sketch): number => Math.sqrt(sketch.reduce((sum, value) => sum + value * value, 0));

/** What a member says of its change, and the factor with which that enters a sum. */
export interface SketchedTerm {
  readonly sketch: Sketch;
  readonly length: number;
  readonly factor: number;
}

/**
 * Whether weights are a base plus these changes. A collector can hide an error in the sketch of its own change, which then is a part of that
 * change. So no sketch may be longer than its member has said, since the defence has judged that length.
 * @param rounding the most that the sum may differ from the exact one, as a share of the changes
 */
export function isSumOf(sum: Sketch, base: Sketch, terms: readonly SketchedTerm[], rounding = ROUNDING): boolean {
  const ofBase = ROUNDING * lengthOf(base);
  const tolerance = terms.reduce((all, { length, factor }) => all + rounding * factor * length, ofBase);
  const error = terms.reduce((rest, { sketch, factor }) => plus(rest, -factor, sketch), plus(sum, -1, base));
  return (
    lengthOf(error) <= tolerance && terms.every((one) => lengthOf(one.sketch) <= MAX_STRETCH * one.length + ofBase)
  );
}

export function encodeSketch(sketch: Sketch): Uint8Array {
  const bytes = Buffer.alloc(SKETCH_BYTES);
  for (const [at, value] of sketch.entries()) bytes.writeDoubleLE(value, 8 * at);
  return bytes;
}

/** @param bytes as many as SKETCH_BYTES */
export function decodeSketch({ buffer, byteOffset }: Uint8Array): Sketch {
  const view = new DataView(buffer, byteOffset, SKETCH_BYTES);
  return Float64Array.from({ length: BUCKETS }, (_, at) => view.getFloat64(8 * at, true));
}
