/**
 * The frame in which the weights of a round travel: all numbers, then a trailer in DAG-CBOR, then the length of the trailer in four bytes.
 * The numbers come first so that a receiver can use them where they are. Decoding a general frame would copy them twice.
 */
import { z } from 'zod';
import { allFinite, decodeChecked, encode, MalformedError } from '../../../../lib/codec/index.ts';
import { packInt8, unpackFloat32, unpackInt8, WEIGHT_CODECS } from '../../exchange/compression.ts';
import { type Decoded, type Framing, MAX_AGE, maxFrameBytes } from '../../exchange/frame.ts';
import type { Payload } from '../../exchange/strategy.ts';
import { describe, type Layout, sameTensor } from '../../model/weight-layout.ts';

const LENGTH_BYTES = 4;
const BYTES_PER_WEIGHT = { f32: 4, int8: 1 } as const;

const trailerSchema = z.strictObject({
  v: z.literal(1),
  /** Uid of the Model. */
  model: z.string().max(128),
  age: z.int().min(0).max(MAX_AGE),
  codec: z.enum(WEIGHT_CODECS),
  tensors: z.array(
    z.strictObject({
      name: z.string().max(256),
      shape: z.array(z.int().min(0)).max(8),
      scale: z.number().min(0).optional(),
    }),
  ),
});
type Trailer = z.output<typeof trailerSchema>;

/** @param model what messages carry, and must carry to be accepted */
export const roundFraming = (model: string, layout: Layout, codec: Trailer['codec']): Framing => ({
  encode: (payload) => encodeRound(payload, model, layout, codec),
  decode(bytes) {
    try {
      return decodeRound(bytes, model, layout);
    } catch (error) {
      if (error instanceof MalformedError) return refuse(error.message);
      throw error;
    }
  },
});

function encodeRound(
  { age, weights, part }: Payload,
  model: string,
  layout: Layout,
  codec: Trailer['codec'],
): Uint8Array {
  if (weights === undefined || part !== undefined) throw new RangeError('The frame of a round holds all weights.');
  const packed = layout.slots.map(({ name, shape, offset, length }) => {
    const values = weights.subarray(offset, offset + length);
    const numbers = codec === 'int8' ? packInt8(values) : { data: bytesOf(values) };
    return { name, shape: [...shape], ...numbers };
  });
  const tensors = packed.map(({ data: _, ...described }) => described);
  const trailer = encode({ v: 1, model, age, codec, tensors } satisfies Trailer);
  const frame = new Uint8Array(layout.size * BYTES_PER_WEIGHT[codec] + trailer.length + LENGTH_BYTES);
  let end = 0;
  for (const piece of [...packed.map(({ data }) => data), trailer]) {
    frame.set(piece, end);
    end += piece.length;
  }
  new DataView(frame.buffer).setUint32(end, trailer.length, true);
  return frame;
}

/** With 32 bits, the weights share the memory of `bytes`. @throws MalformedError */
function decodeRound(bytes: Uint8Array, model: string, layout: Layout): Decoded {
  const end = bytes.length - LENGTH_BYTES;
  const start = end < 0 ? -1 : end - new DataView(bytes.buffer, bytes.byteOffset).getUint32(end, true);
  if (start < 0) return refuse('the frame is shorter than its trailer');
  const limit = { what: 'the trailer of the frame', maxBytes: maxFrameBytes(layout) - 4 * layout.size };
  const trailer = decodeChecked(bytes.subarray(start, end), trailerSchema, limit);
  const difference = differenceOf(trailer, model, layout);
  if (difference !== undefined) return refuse(difference);
  const expected = layout.size * BYTES_PER_WEIGHT[trailer.codec];
  if (start !== expected) return refuse(`the frame has ${start} bytes of weights, expected ${expected}`);

  const isInPlace = trailer.codec === 'f32' && bytes.byteOffset % 4 === 0;
  const weights = isInPlace
    ? new Float32Array(bytes.buffer, bytes.byteOffset, layout.size)
    : new Float32Array(layout.size);
  if (trailer.codec === 'f32' && !isInPlace)
    unpackFloat32({ data: bytes.subarray(0, start) as Uint8Array<ArrayBuffer> }, weights);
  for (const [at, { name, offset, length }] of layout.slots.entries()) {
    const into = weights.subarray(offset, offset + length);
    if (trailer.codec === 'int8') {
      const data = bytes.subarray(offset, offset + length) as Uint8Array<ArrayBuffer>;
      const wrong = unpackInt8({ data, scale: trailer.tensors[at]?.scale }, into);
      if (wrong !== undefined) return refuse(`tensor ${name} ${wrong}`);
    }
    if (!allFinite(into)) return refuse(`tensor ${name} holds a number that is not finite`);
  }
  return { isValid: true, payload: { way: 'peer', age: trailer.age, weights } };
}

function differenceOf({ model: found, tensors }: Trailer, model: string, { slots }: Layout): string | undefined {
  if (found !== model) return `the frame belongs to model ${found}, expected ${model}`;
  if (tensors.length !== slots.length) return `the frame has ${tensors.length} tensors, this model has ${slots.length}`;
  for (const [at, slot] of slots.entries()) {
    const tensor = tensors[at];
    if (tensor === undefined || !sameTensor(tensor, slot))
      return `tensor ${at} is ${describe(tensor)}, this model has ${describe(slot)} there`;
  }
  return undefined;
}

const bytesOf = ({ buffer, byteOffset, byteLength }: Float32Array): Uint8Array =>
  new Uint8Array(buffer, byteOffset, byteLength);

const refuse = (reason: string): Decoded => ({ isValid: false, reason: `Message refused: ${reason}.` });
