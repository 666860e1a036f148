/**
 * Sends a frame in a quarter of its bytes, as its difference to the frame before it, which the receiver has kept. See ADR 112.
 *
 * A difference has the count of its numbers in four bytes, then blocks, and then the end of the frame as it is. A block is a scale
 * (float32) and up to 128 steps (int8). Each number of the frame is that of the earlier frame plus its steps times the scale.
 */
import { seeded } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import type { StoredFile } from '../../../lib/disk/index.ts';
import { numbersOfFrame } from '../../../ml/learning/index.ts';
import { type Frame, openFrame, type RoundFiles } from './round-files.ts';

/** A shorter frame is always sent whole. Rounding it would save less time than a round trip takes. */
export const MIN_ROUNDED_BYTES = 64 * 1024;

const BLOCK = 128;
const MAX_STEPS = 127;
const COUNT_BYTES = 4;
const SCALE_BYTES = 4;
/** So many numbers are in memory at a time. */
const PIECE = 2048 * BLOCK;

type Files = Pick<RoundFiles, 'collect'>;

const blockBytesOf = (numbers: number): number => numbers + SCALE_BYTES * Math.ceil(numbers / BLOCK);

/**
 * Rounds the numbers of an own frame in place, so that it equals what `restoreFrame` makes of the result.
 * @param base an earlier frame of the same model @param seed decides which numbers are rounded up
 * @throws the disk's error. The frame can still be sent then
 */
export async function differenceOf(frame: Uint8Array, base: Frame, files: Files, seed: number): Promise<Frame> {
  const numbers = numbersOfFrame(frame);
  const end = frame.subarray(numbers.byteLength);
  const random = seeded(seed);
  using earlier = openFrame(base);
  function* pieces(): Generator<Uint8Array> {
    yield new Uint8Array(Uint32Array.of(numbers.length).buffer);
    for (let from = 0; from < numbers.length; from += PIECE) {
      const piece = numbers.subarray(from, from + PIECE);
      yield roundToSteps(piece, numbersAt(earlier, from, piece.length), random);
    }
    yield end;
  }
  return await files.collect(COUNT_BYTES + blockBytesOf(numbers.length) + end.length, pieces());
}

/** The frame that a peer's difference stands for. @throws MalformedError, or the disk's error */
export async function restoreFrame(difference: Frame, base: Frame, files: Files, maxBytes: number): Promise<Frame> {
  using received = openFrame(difference);
  using earlier = openFrame(base);
  const count = new DataView(bytesAt(received, 0, COUNT_BYTES).buffer).getUint32(0, true);
  const endBytes = difference.byteLength - COUNT_BYTES - blockBytesOf(count);
  // The end is read at once, so it must not stand for the numbers.
  const isPossible = endBytes >= 0 && endBytes <= maxBytes - 4 * count && endBytes <= Math.max(count, 4 * PIECE);
  if (!isPossible || 4 * count > base.byteLength)
    throw new MalformedError('the difference', `it cannot have ${count} numbers in ${difference.byteLength} bytes`);
  function* pieces(): Generator<Uint8Array> {
    for (let from = 0; from < count; from += PIECE) {
      const numbers = numbersAt(earlier, from, Math.min(PIECE, count - from));
      addSteps(numbers, bytesAt(received, COUNT_BYTES + blockBytesOf(from), blockBytesOf(numbers.length)));
      yield new Uint8Array(numbers.buffer);
    }
    yield bytesAt(received, difference.byteLength - endBytes, endBytes);
  }
  return await files.collect(4 * count + endBytes, pieces());
}

/** Moves each number to a whole count of steps from its base. @returns the blocks */
function roundToSteps(numbers: Float32Array, base: Float32Array, random: () => number): Uint8Array {
  const blocks = new Uint8Array(blockBytesOf(numbers.length));
  const view = new DataView(blocks.buffer);
  const signed = new Int8Array(blocks.buffer);
  for (let from = 0, at = 0; from < numbers.length; from += BLOCK) {
    const to = Math.min(from + BLOCK, numbers.length);
    let largest = 0;
    for (let i = from; i < to; i++) largest = Math.max(largest, Math.abs((numbers[i] as number) - (base[i] as number)));
    const scale = Math.fround(largest / MAX_STEPS);
    view.setFloat32(at, scale, true);
    at += SCALE_BYTES;
    // Rounding at random keeps the mean. Otherwise a change of less than half a step would be lost in every round.
    const offset = random();
    for (let i = from; i < to; i++) {
      const wanted = numbers[i] as number;
      const earlier = base[i] as number;
      const exact = scale === 0 ? 0 : (wanted - earlier) / scale;
      // The sum is positive, so cutting off its fraction rounds it down.
      let steps = ((exact + offset + BLOCK) | 0) - BLOCK;
      if (steps > MAX_STEPS) steps = MAX_STEPS;
      if (steps < -MAX_STEPS) steps = -MAX_STEPS;
      // A small variance of BatchNorm must not become negative.
      if ((earlier + steps * scale) * wanted < 0) steps = exact | 0;
      signed[at++] = steps;
      numbers[i] = earlier + steps * scale;
    }
  }
  return blocks;
}

function addSteps(numbers: Float32Array, blocks: Uint8Array): void {
  const view = new DataView(blocks.buffer);
  const signed = new Int8Array(blocks.buffer);
  for (let from = 0, at = 0; from < numbers.length; from += BLOCK) {
    const to = Math.min(from + BLOCK, numbers.length);
    const scale = view.getFloat32(at, true);
    at += SCALE_BYTES;
    for (let i = from; i < to; i++) numbers[i] = (numbers[i] as number) + (signed[at++] as number) * scale;
  }
}

const numbersAt = (file: StoredFile, from: number, count: number): Float32Array<ArrayBuffer> =>
  new Float32Array(bytesAt(file, 4 * from, 4 * count).buffer);

/** What is beyond the end of the file is read as zeros. */
function bytesAt(file: StoredFile, position: number, length: number): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(length);
  file.read(position, bytes);
  return bytes;
}
