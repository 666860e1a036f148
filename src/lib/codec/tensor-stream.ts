import { setImmediate as nextTurn } from 'node:timers/promises';
import { fromLittleEndian, littleEndian } from './little-endian.ts';
import { bytesOfShapes, elementsOf, type NamedTensor, type TensorShape } from './tensor.ts';

/** It fits into the cache of a core, and is hashed in a millisecond. */
export const PIECE_BYTES = 1024 * 1024;
const BYTES_IN_ONE_TURN = 8 * PIECE_BYTES;

/** Tensors that need not fit into memory. */
export interface TensorStream {
  readonly shapes: readonly TensorShape[];
  /** The little-endian numbers of one tensor after the other, cut anywhere. Each piece lasts only until the next is asked for. */
  pieces(): AsyncIterable<Uint8Array>;
}

/** Weights in either form. Those of code come as a stream, and `tensors` is empty then. */
export interface Weights {
  readonly tensors: readonly NamedTensor[];
  readonly stream?: TensorStream | undefined;
}

export const streamOf = ({ tensors, stream }: Weights): TensorStream =>
  stream ?? {
    shapes: tensors.map(({ name, shape }) => ({ name, shape })),
    async *pieces() {
      for (const { data } of tensors) yield* cut(littleEndian(data));
    },
  };

/** Whoever hashes a large tensor would otherwise block the event loop until its end. */
async function* cut(bytes: Uint8Array): AsyncIterable<Uint8Array> {
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
    if (at > 0 && at % BYTES_IN_ONE_TURN === 0) await nextTurn();
    yield bytes.subarray(at, at + PIECE_BYTES);
  }
}

/** Reads pieces in other sizes than they come in. */
export interface PieceReader extends AsyncDisposable {
  /** @throws RangeError if the pieces end before it is full */
  fill(into: Uint8Array): Promise<Uint8Array>;
  /** What has not been read. */
  rest(): AsyncIterable<Uint8Array>;
}

export function pieceReader(pieces: AsyncIterable<Uint8Array>): PieceReader {
  const iterator = pieces[Symbol.asyncIterator]();
  let left: Uint8Array = new Uint8Array();
  return {
    async fill(into) {
      for (let filled = 0; filled < into.length; ) {
        if (left.length === 0) {
          const next = await iterator.next();
          if (next.done === true) throw new RangeError('The weights have ended early.');
          left = next.value;
        }
        const piece = left.subarray(0, into.length - filled);
        into.set(piece, filled);
        filled += piece.length;
        left = left.subarray(piece.length);
      }
      return into;
    },
    async *rest() {
      yield left;
      for (let next = await iterator.next(); next.done !== true; next = await iterator.next()) yield next.value;
    },
    [Symbol.asyncDispose]: async () => void (await iterator.return?.()),
  };
}

/** Reads a stream into memory. */
export async function tensorsIn({ shapes, pieces }: TensorStream): Promise<NamedTensor[]> {
  await using reader = pieceReader(pieces());
  const bytes = new Uint8Array(bytesOfShapes(shapes));
  await reader.fill(bytes);
  return tensorsOf(bytes, shapes);
}

/** @param bytes all of a buffer, which the result takes over */
export function tensorsOf(bytes: Uint8Array, shapes: readonly TensorShape[]): NamedTensor[] {
  let rest = fromLittleEndian(bytes.buffer as ArrayBuffer);
  return shapes.map(({ name, shape }) => {
    const data = rest.subarray(0, elementsOf(shape));
    rest = rest.subarray(data.length);
    return { name, shape, data };
  });
}
