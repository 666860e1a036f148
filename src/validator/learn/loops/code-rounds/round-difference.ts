/**
 * Sends a frame in about a quarter of its bytes, as its difference to the frame before it, which the receiver has kept. See ADRs 112 and 128.
 *
 * A difference has the count of its numbers in four bytes, then pieces of up to 2048 blocks, and then the end of the frame as it is. A block
 * is a scale (float32) and up to 128 steps (int8). Each number of the frame is that of the earlier frame plus its steps times the scale.
 *
 * The largest change in a block sets its scale. Beside a variance that has grown by 1e9, a weight of 0.1 would be lost. So a number that is small
 * against the scale, or has changed by less than one step, gets the mark -128, and follows the blocks of its piece as a float32.
 */
import { seeded } from '../../../../lib/base/index.ts';
import { MalformedError } from '../../../../lib/codec/index.ts';
import type { StoredFile } from '../../../../lib/disk/index.ts';
import { numbersOfFrame } from '../../../../ml/learning/index.ts';
import { type Frame, openFrame, type RoundFiles } from '../round-files.ts';

/** A shorter frame is always sent whole. Rounding it would save less time than a round trip takes. */
export const MIN_ROUNDED_BYTES = 64 * 1024;

const BLOCK = 128;
const MAX_STEPS = 127;
const UNROUNDED = -128;
/** A number of fewer steps is not rounded. So none changes by more than a sixteenth, and a variance of BatchNorm stays positive. */
const MIN_STEPS = 16;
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
      yield* roundToSteps(piece, numbersAt(earlier, from, piece.length), random);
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
  const impossible = (): MalformedError =>
    new MalformedError('the difference', `it cannot have ${count} numbers in ${difference.byteLength} bytes`);
  if (4 * count > base.byteLength) throw impossible();
  let position = COUNT_BYTES;
  const next = (length: number): Uint8Array<ArrayBuffer> => {
    if (length < 0 || position + length > difference.byteLength) throw impossible();
    position += length;
    return bytesAt(received, position - length, length);
  };
  function* pieces(): Generator<Uint8Array> {
    for (let from = 0; from < count; from += PIECE) {
      const numbers = numbersAt(earlier, from, Math.min(PIECE, count - from));
      const unrounded = addSteps(numbers, next(blockBytesOf(numbers.length)));
      const floats = new Float32Array(next(4 * unrounded.length).buffer);
      for (let i = 0; i < floats.length; i++) numbers[unrounded[i] as number] = floats[i] as number;
      yield new Uint8Array(numbers.buffer);
    }
    const endBytes = difference.byteLength - position;
    // The end is read at once, so it must not stand for the numbers.
    if (endBytes > Math.min(maxBytes - 4 * count, Math.max(count, 4 * PIECE))) throw impossible();
    yield next(endBytes);
  }
  return await files.collect(4 * count, pieces());
}

/** Moves each number to a whole count of steps from its base, unless the steps are too large for it. @returns the blocks, and those numbers */
function roundToSteps(numbers: Float32Array, base: Float32Array, random: () => number): readonly Uint8Array[] {
  const blocks = new Uint8Array(blockBytesOf(numbers.length));
  const view = new DataView(blocks.buffer);
  const signed = new Int8Array(blocks.buffer);
  const unrounded: number[] = [];
  for (let from = 0, at = 0; from < numbers.length; from += BLOCK) {
    const to = Math.min(from + BLOCK, numbers.length);
    let largest = 0;
    for (let i = from; i < to; i++) largest = Math.max(largest, Math.abs((numbers[i] as number) - (base[i] as number)));
    const scale = Math.fround(largest / MAX_STEPS);
    view.setFloat32(at, scale, true);
    at += SCALE_BYTES;
    // Rounding at random keeps the mean.
    const offset = random();
    for (let i = from; i < to; i++, at++) {
      const wanted = numbers[i] as number;
      const earlier = base[i] as number;
      const exact = scale === 0 ? 0 : (wanted - earlier) / scale;
      if (wanted !== earlier && (Math.abs(exact) < 1 || Math.abs(wanted) < MIN_STEPS * scale)) {
        signed[at] = UNROUNDED;
        unrounded.push(wanted);
        continue;
      }
      // The sum is positive, so cutting off its fraction rounds it down.
      let steps = ((exact + offset + BLOCK) | 0) - BLOCK;
      if (steps > MAX_STEPS) steps = MAX_STEPS;
      if (steps < -MAX_STEPS) steps = -MAX_STEPS;
      signed[at] = steps;
      numbers[i] = earlier + steps * scale;
    }
  }
  return [blocks, new Uint8Array(Float32Array.from(unrounded).buffer)];
}

/** @returns the positions of the numbers that follow the blocks as floats */
function addSteps(numbers: Float32Array, blocks: Uint8Array): readonly number[] {
  const view = new DataView(blocks.buffer);
  const signed = new Int8Array(blocks.buffer);
  const unrounded: number[] = [];
  for (let from = 0, at = 0; from < numbers.length; from += BLOCK) {
    const to = Math.min(from + BLOCK, numbers.length);
    const scale = view.getFloat32(at, true);
    at += SCALE_BYTES;
    for (let i = from; i < to; i++) {
      const steps = signed[at++] as number;
      if (steps === UNROUNDED) unrounded.push(i);
      else numbers[i] = (numbers[i] as number) + steps * scale;
    }
  }
  return unrounded;
}

const numbersAt = (file: StoredFile, from: number, count: number): Float32Array<ArrayBuffer> =>
  new Float32Array(bytesAt(file, 4 * from, 4 * count).buffer);

/** What is beyond the end of the file is read as zeros. */
function bytesAt(file: StoredFile, position: number, length: number): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(length);
  file.read(position, bytes);
  return bytes;
}
