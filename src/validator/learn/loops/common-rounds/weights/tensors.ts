/** Rounds know weights as bytes, and learners and versions as tensors. */
import { fromLittleEndian, streamOf, type TensorShape, tensorsOf } from '../../../../../lib/codec/index.ts';
import type { WeightStore } from './store.ts';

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
