/** Rounds know weights as bytes, and learners and versions as tensors. */
import { elementsOf, fromLittleEndian, littleEndian, type NamedTensor } from '../../../../../lib/codec/index.ts';
import { piecesOf, type WeightStore } from './store.ts';

export type Shapes = readonly Pick<NamedTensor, 'name' | 'shape'>[];

export const shapesOf = (tensors: Shapes): Shapes => tensors.map(({ name, shape }) => ({ name, shape: [...shape] }));

export const bytesOfShapes = (shapes: Shapes): number =>
  shapes.reduce((bytes, { shape }) => bytes + Float32Array.BYTES_PER_ELEMENT * elementsOf(shape), 0);

export async function* piecesOfTensors(tensors: readonly NamedTensor[]): AsyncIterable<Uint8Array> {
  for (const { data } of tensors) yield* piecesOf(littleEndian(data));
}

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
  return store.put(piecesOfTensors(tensors));
}

/** @param bytes as for {@link numbersOf} */
export function tensorsOf(bytes: Uint8Array, shapes: Shapes): NamedTensor[] {
  let rest = numbersOf(bytes);
  return shapes.map(({ name, shape }) => {
    const data = rest.subarray(0, elementsOf(shape));
    rest = rest.subarray(data.length);
    return { name, shape, data };
  });
}
