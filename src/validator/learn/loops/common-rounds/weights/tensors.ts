/** Rounds know weights as bytes, and learners and versions as tensors. */
import {
  bytesOfShapes,
  fromLittleEndian,
  isBfloat16,
  roundToBfloat16,
  streamOf,
  type TensorShape,
  type TypedShape,
  tensorsOf,
} from '../../../../../lib/codec/index.ts';
import { ROUND_PART_BYTES } from '../../../../member-protocols.ts';
import { offsetsOf, type WeightStore } from './store.ts';

export type Shapes = readonly TensorShape[];

export const shapesOf = (tensors: Shapes): Shapes => tensors.map(({ name, shape }) => ({ name, shape: [...shape] }));

/** @param bytes all of a buffer, which the result takes over */
export const numbersOf = (bytes: Uint8Array): Float32Array => fromLittleEndian(bytes.buffer as ArrayBuffer);

/** Multiplies the last two tensors, a kernel and its bias. Each number is rounded once, so all processors get the same bits. @returns the digest */
export async function scaleLastLayer(
  { store, shapes }: { readonly store: WeightStore; readonly shapes: Shapes },
  digest: string,
  factor: number,
): Promise<string> {
  const tensors = tensorsOf(await store.read(digest), shapes);
  for (const { data } of tensors.slice(-2)) data.set(data.map((value) => factor * value));
  return store.put(streamOf({ tensors }).pieces());
}

/** Rounds the tensors of type bfloat16 as code does when it loads them. @returns the digest */
export async function roundToTypes(
  store: WeightStore,
  digest: string,
  tensors: readonly TypedShape[],
): Promise<string> {
  if (!tensors.some(isBfloat16)) return digest;
  using file = store.open(digest);
  const memory = new Uint8Array(Math.min(ROUND_PART_BYTES, store.bytes));
  async function* pieces(): AsyncIterable<Uint8Array> {
    for await (const offset of offsetsOf(store.bytes)) {
      const part = memory.subarray(0, file.read(offset, memory));
      let end = -offset;
      for (const tensor of tensors) {
        const from = Math.max(0, end);
        end += bytesOfShapes([tensor]);
        if (isBfloat16(tensor) && end > 0) roundToBfloat16(part.subarray(from, end));
      }
      yield part;
    }
  }
  return await store.put(pieces());
}
