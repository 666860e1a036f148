import { allFinite, elementsOf } from '../../../lib/codec/index.ts';
import { ModelError } from '../../data/errors.ts';
import type { NamedTensor } from '../types.ts';

type NamedShape = Pick<NamedTensor, 'name' | 'shape'>;

/** Position of a tensor in a model's flat weights. */
export interface Slot {
  readonly name: string;
  readonly shape: readonly number[];
  readonly offset: number;
  readonly length: number;
}

/** Positions of all tensors of a model in one Float32Array of `size` numbers. */
export interface Layout {
  readonly slots: readonly Slot[];
  readonly size: number;
}

export function layoutOf(tensors: readonly NamedShape[]): Layout {
  const slots: Slot[] = [];
  let offset = 0;
  for (const { name, shape } of tensors) {
    const length = elementsOf(shape);
    slots.push({ name, shape, offset, length });
    offset += length;
  }
  return { slots, size: offset };
}

/** Copies flat weights into named tensors, which share one array. */
export function toTensors(flat: Float32Array, layout: Layout): NamedTensor[] {
  const copy = flat.slice();
  return layout.slots.map(({ name, shape, offset, length }) => ({
    name,
    shape,
    data: copy.subarray(offset, offset + length),
  }));
}

/**
 * The flat weights of named tensors. They are copied only if they do not follow one another in memory.
 * @throws ModelError if they belong to another model or have a number that is not finite
 */
export function fromTensors(tensors: readonly NamedTensor[], layout: Layout): Float32Array {
  if (tensors.length !== layout.slots.length) {
    throw new ModelError(`The weights have ${tensors.length} tensors, but this model has ${layout.slots.length}.`);
  }
  const whole = joined(tensors, layout);
  const flat = whole ?? new Float32Array(layout.size);
  layout.slots.forEach((slot, i) => {
    const tensor = tensors[i];
    if (tensor === undefined || !sameTensor(tensor, slot) || tensor.data.length !== slot.length) {
      throw new ModelError(
        `Tensor ${i} is ${describe(tensor)}, but in this model it is ${describe(slot)}. The weights belong to another model.`,
      );
    }
    if (!allFinite(tensor.data)) throw new ModelError(`Tensor ${slot.name} has a number that is not finite.`);
    if (whole === undefined) flat.set(tensor.data, slot.offset);
  });
  return flat;
}

/** The array that tensors share, if they follow one another in it as in the layout. */
function joined(tensors: readonly NamedTensor[], { slots, size }: Layout): Float32Array | undefined {
  const [first] = tensors;
  if (first === undefined) return undefined;
  const { buffer, byteOffset } = first.data;
  const isJoined = tensors.every(
    ({ data }, i) =>
      data.buffer === buffer && data.byteOffset - byteOffset === (slots[i]?.offset ?? 0) * data.BYTES_PER_ELEMENT,
  );
  return isJoined && buffer.byteLength >= byteOffset + size * Float32Array.BYTES_PER_ELEMENT
    ? new Float32Array(buffer, byteOffset, size)
    : undefined;
}

/** own <- (1 - share) own + share received, in place. */
export function mergeInto(own: Float32Array, received: Float32Array, share: number): void {
  const { length } = own;
  for (let i = 0; i < length; i++) {
    const w = own[i] as number;
    own[i] = w + share * ((received[i] as number) - w);
  }
}

export function sameTensor(a: NamedShape, b: NamedShape): boolean {
  return a.name === b.name && a.shape.length === b.shape.length && a.shape.every((side, i) => side === b.shape[i]);
}

export function describe(tensor: NamedShape | undefined): string {
  return tensor === undefined ? 'missing' : `${tensor.name.slice(0, 64)} [${tensor.shape.slice(0, 8).join(', ')}]`;
}

/** The Euclidean norm. */
export function normOf(weights: Float32Array): number {
  let squares = 0;
  const { length } = weights;
  for (let i = 0; i < length; i++) squares += (weights[i] as number) * (weights[i] as number);
  return Math.sqrt(squares);
}
