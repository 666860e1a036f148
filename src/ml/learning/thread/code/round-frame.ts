/**
 * The frame in which the weights of a round travel: all numbers, then a trailer in DAG-CBOR, then the length of the trailer in four bytes.
 * The numbers come first so that a receiver can use them where they are. Decoding a general frame would copy them twice.
 */
import { z } from 'zod';
import { allFinite, decodeChecked, encode, MalformedError } from '../../../../lib/codec/index.ts';
import { type Decoded, type Framing, MAX_AGE, maxFrameBytes } from '../../exchange/frame.ts';
import type { Layout } from '../../model/weight-layout.ts';
import { firstDifferentTensor } from './same-tensors.ts';

const LENGTH_BYTES = 4;

const trailerSchema = z.strictObject({
  v: z.literal(1),
  /** Uid of the Model. */
  model: z.string().max(128),
  age: z.int().min(0).max(MAX_AGE),
  /** The numbers are not weights, but what a round has added to them. */
  isChange: z.literal(true).optional(),
  tensors: z.array(z.strictObject({ name: z.string().max(256), shape: z.array(z.int().min(0)).max(8) })),
});
type Trailer = z.output<typeof trailerSchema>;

export interface RoundFramingOptions {
  /** What messages carry, and must carry to be accepted. */
  readonly model: string;
  readonly layout: Layout;
  /** The weights that the last round has left. */
  readonly settled: () => Float32Array;
}

export interface RoundFraming extends Framing {
  /** A frame with the difference between trained and settled weights. It is decoded as weights: the receiver's settled ones plus that. */
  encodeChange(trained: Float32Array, age: number): Uint8Array;
}

export const roundFraming = (options: RoundFramingOptions): RoundFraming => ({
  encode({ age, weights, part }) {
    if (weights === undefined || part !== undefined) throw new RangeError('The frame of a round holds all weights.');
    return encodeRound(weights, { age }, options);
  },
  encodeChange(trained, age) {
    const frame = encodeRound(trained, { age, isChange: true }, options);
    const [change, settled] = [numbersOfFrame(frame), options.settled()];
    for (let i = 0; i < change.length; i++) change[i] = (change[i] as number) - (settled[i] as number);
    return frame;
  },
  decode(bytes) {
    try {
      return decodeRound(bytes, options);
    } catch (error) {
      if (error instanceof MalformedError) return refuse(error.message);
      throw error;
    }
  },
});

/** The numbers of a frame that this validator has made. They share its memory. */
export const numbersOfFrame = (frame: Uint8Array): Float32Array =>
  new Float32Array(frame.buffer, frame.byteOffset, trailerStartOf(frame) / 4);

function encodeRound(
  weights: Float32Array,
  fields: Pick<Trailer, 'age' | 'isChange'>,
  { model, layout }: RoundFramingOptions,
): Uint8Array {
  const tensors = layout.slots.map(({ name, shape }) => ({ name, shape: [...shape] }));
  const trailer = encode({ v: 1, model, ...fields, tensors } satisfies Trailer);
  const frame = new Uint8Array(weights.byteLength + trailer.length + LENGTH_BYTES);
  new Float32Array(frame.buffer, 0, weights.length).set(weights);
  frame.set(trailer, weights.byteLength);
  new DataView(frame.buffer).setUint32(frame.length - LENGTH_BYTES, trailer.length, true);
  return frame;
}

/** The weights share the memory of `bytes`, unless those begin at an odd address. @throws MalformedError */
function decodeRound(bytes: Uint8Array, { model, layout, settled }: RoundFramingOptions): Decoded {
  const start = trailerStartOf(bytes);
  if (start < 0) return refuse('the frame is shorter than its trailer');
  const expected = 4 * layout.size;
  const limit = { what: 'the trailer of the frame', maxBytes: maxFrameBytes(layout) - expected };
  const trailer = decodeChecked(bytes.subarray(start, -LENGTH_BYTES), trailerSchema, limit);
  if (trailer.model !== model) return refuse(`the frame belongs to model ${trailer.model}, expected ${model}`);
  const different = firstDifferentTensor(trailer.tensors, layout.slots);
  if (different !== undefined)
    return refuse(`tensor ${different.at} is ${different.found}, this model has ${different.expected} there`);
  if (start !== expected) return refuse(`the frame has ${start} bytes of weights, expected ${expected}`);

  const weights = numbersOfFrame(bytes.byteOffset % 4 === 0 ? bytes : new Uint8Array(bytes));
  for (const { name, offset, length } of layout.slots) {
    const tensor = weights.subarray(offset, offset + length);
    if (trailer.isChange) addSettled(tensor, settled().subarray(offset, offset + length));
    if (!allFinite(tensor)) return refuse(`tensor ${name} holds a number that is not finite`);
  }
  return { isValid: true, payload: { way: 'peer', age: trailer.age, weights } };
}

/**
 * Turns the change of a tensor into weights. The change was made to older ones, so a tensor that has only positive numbers keeps at least
 * half of each. For example, a variance of BatchNorm that fell from 1 to 0.1 there, and is 0.2 here, becomes 0.1 and not -0.7.
 */
function addSettled(change: Float32Array, settled: Float32Array): void {
  const isPositive = settled.every((weight) => weight > 0);
  for (let i = 0; i < change.length; i++) {
    const weight = settled[i] as number;
    const sum = weight + (change[i] as number);
    change[i] = isPositive ? Math.max(sum, weight / 2) : sum;
  }
}

/** Negative if the frame is too short. */
function trailerStartOf(frame: Uint8Array): number {
  const end = frame.length - LENGTH_BYTES;
  return end < 0 ? -1 : end - new DataView(frame.buffer, frame.byteOffset).getUint32(end, true);
}

const refuse = (reason: string): Decoded => ({ isValid: false, reason: `Message refused: ${reason}.` });
