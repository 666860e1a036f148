/** bfloat16 is the upper half of a float32. Weights are computed as float32, and stored and sent in their own type. All bytes are little-endian. */
import { bytesOfShapes, type TensorShape } from './tensor.ts';
import { PIECE_BYTES, pieceReader, type TensorStream } from './tensor-stream.ts';

/** A tensor is stored as float32, unless its `dtype` is `bfloat16`. */
export interface TypedShape extends TensorShape {
  readonly dtype?: string;
}

export interface TypedStream extends TensorStream {
  readonly shapes: readonly TypedShape[];
}

export const isBfloat16 = ({ dtype }: TypedShape): boolean => dtype === 'bfloat16';
export const storedBytesOf = (tensor: TypedShape): number => bytesOfShapes([tensor]) / (isBfloat16(tensor) ? 2 : 1);

/** The types of tensors in short: a letter for each, which is `b` for bfloat16 and `f` for float32. Undefined stands for float32 alone. */
export type TensorTypes = string | undefined;

export const typesOf = (tensors: readonly TypedShape[]): TensorTypes =>
  tensors.some(isBfloat16) ? tensors.map((tensor) => (isBfloat16(tensor) ? 'b' : 'f')).join('') : undefined;

/** A tensor is bfloat16 if it is so in all of these. */
export const withTypes = (shapes: readonly TensorShape[], ...all: readonly TensorTypes[]): readonly TypedShape[] =>
  shapes.map((tensor, at) => ({
    ...tensor,
    dtype: all.length > 0 && all.every((types) => types?.[at] === 'b') ? 'bfloat16' : 'float32',
  }));

/** Whether these float32 numbers lose nothing as bfloat16. */
export function fitsBfloat16(floats: Uint8Array): boolean {
  const [from, { length }] = [viewOf(floats), floats];
  for (let at = 0; at < length; at += 4) if (from.getUint16(at, true) !== 0) return false;
  return true;
}

/** Writes the upper halves to the start of `into`, which may be the same array. @returns that start */
export function narrowInto(into: Uint8Array, floats: Uint8Array): Uint8Array {
  const [to, from, length] = [viewOf(into), viewOf(floats), floats.length / 2];
  for (let at = 0; at < length; at += 2) to.setUint16(at, from.getUint16(2 * at + 2, true), true);
  return into.subarray(0, length);
}

/** The reverse. */
export function widenInto(into: Uint8Array, halves: Uint8Array): Uint8Array {
  const [to, from, { length }] = [viewOf(into), viewOf(halves), halves];
  for (let at = length - 2; at >= 0; at -= 2) to.setUint32(2 * at, from.getUint16(at, true) << 16, true);
  return into.subarray(0, 2 * length);
}

/** Rounds float32 numbers in place to the nearest bfloat16, and ties to the even one, as PyTorch does. None becomes infinite. */
export function roundToBfloat16(floats: Uint8Array): void {
  const [view, { length }] = [viewOf(floats), floats];
  for (let at = 0; at < length; at += 4) {
    const bits = view.getInt32(at, true);
    const rounded = bits + 0x7fff + ((bits >>> 16) & 1);
    view.setInt32(at, ((rounded & 0x7f800000) === 0x7f800000 ? bits : rounded) & 0xffff0000, true);
  }
}

/** The stored bytes of tensors as float32. */
export const widenedStream = (stored: TypedStream): TensorStream => ({
  shapes: stored.shapes.map(({ name, shape }) => ({ name, shape })),
  pieces: () => converted(stored, storedBytesOf, widenInto),
});

/** The reverse, for numbers that fit their types. */
export const narrowedPieces = (floats: TypedStream): AsyncIterable<Uint8Array> =>
  converted(floats, (tensor) => bytesOfShapes([tensor]), narrowInto);

function converted(
  { shapes, pieces }: TypedStream,
  bytesOf: (tensor: TypedShape) => number,
  convert: typeof widenInto,
): AsyncIterable<Uint8Array> {
  async function* blocks(): AsyncIterable<Uint8Array> {
    await using reader = pieceReader(pieces());
    const memory = new Uint8Array(2 * PIECE_BYTES);
    for (const tensor of shapes)
      for (let left = bytesOf(tensor); left > 0; left -= PIECE_BYTES) {
        const block = await reader.fill(memory.subarray(0, Math.min(left, PIECE_BYTES)));
        yield isBfloat16(tensor) ? convert(memory, block) : block;
      }
  }
  return shapes.some(isBfloat16) ? blocks() : pieces();
}

const viewOf = ({ buffer, byteOffset, length }: Uint8Array): DataView => new DataView(buffer, byteOffset, length);
