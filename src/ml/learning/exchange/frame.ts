import { z } from 'zod';
import { allFinite, decodeChecked, encode, MalformedError } from '../../../lib/codec/index.ts';
import { describe, type Layout, type Slot, sameTensor } from '../model/weight-layout.ts';
import { CODECS, type Codec, type Pack, packFloat32, UNPACK, WEIGHT_CODECS } from './compression.ts';
import { type Part, type Payload, rangeOf } from './strategy.ts';
import { decodeWhole, encodeWhole } from './whole-frame.ts';

/** Highest valid age: 31 years at 1000 updates a second. */
export const MAX_AGE = 1e12;

/** The largest frame between validators: a model of 16 million weights in float32, or four times as many in int8. */
export const MAX_LEARN_BYTES = 64 * 1024 * 1024;

/** Bytes of a frame besides its weights: keys, names, shapes. */
const OVERHEAD_BYTES = 1024;
const OVERHEAD_BYTES_PER_TENSOR = 512;
const MAX_PARTS = 65_536;

const age = z.int().min(0).max(MAX_AGE);
const tensors = z.array(
  z.strictObject({
    name: z.string().max(256),
    shape: z.array(z.int().min(0)).max(8),
    scale: z.number().min(0).optional(),
    data: z.instanceof(Uint8Array),
  }),
);
/** Strict: a frame with an unknown field is refused, because its meaning may differ. */
const frameSchema = z.strictObject({
  v: z.literal(1),
  /** Uid of the Model. */
  model: z.string().max(128),
  age,
  codec: z.enum(WEIGHT_CODECS),
  /** Weights of the part, or all weights; empty in a frame that has only a change. */
  tensors,
  /** Absent between equal peers. */
  way: z.enum(['up', 'down']).optional(),
  part: z
    .strictObject({ index: z.int().min(0), of: z.int().min(2).max(MAX_PARTS) })
    .refine(({ index, of }) => index < of, 'the part does not exist')
    .optional(),
  change: z.strictObject({ codec: z.enum(CODECS), tensors }).optional(),
  /** Age of the weights that the change started from. */
  base: age.optional(),
});
type Frame = z.output<typeof frameSchema>;
type Tensors = z.output<typeof tensors>;

export type Decoded =
  | { readonly isValid: true; readonly payload: Payload }
  | { readonly isValid: false; readonly reason: string };

/** How a sender encodes numbers. */
export interface Packing {
  readonly codec: Codec;
  readonly pack: Pack;
}

/** How a sender encodes weights and changes. */
export interface FramePacking {
  readonly weights: Packing & { readonly codec: (typeof WEIGHT_CODECS)[number] };
  readonly change: Packing;
}

/** The same with floats in place of 8 bits. */
export function withFloats({ change }: FramePacking): FramePacking {
  const weights = { codec: 'f32', pack: packFloat32 } as const;
  return { weights, change: change.codec === 'int8' ? weights : change };
}

/** Size of the largest valid frame of a model: nothing longer needs to be read from a neighbour. */
export function maxFrameBytes(layout: Layout, models: 1 | 2 = 1): number {
  return models * (layout.size * 4 + OVERHEAD_BYTES + layout.slots.length * OVERHEAD_BYTES_PER_TENSOR);
}

/** Encodes a payload as a self-describing DAG-CBOR frame. */
export function encodeFrame(model: string, payload: Payload, layout: Layout, packing: FramePacking): Uint8Array {
  return encodeWhole(model, payload, layout, packing.weights.codec) ?? encodeAnyFrame(model, payload, layout, packing);
}

/** {@link encodeFrame} without its short way. */
export function encodeAnyFrame(model: string, payload: Payload, layout: Layout, packing: FramePacking): Uint8Array {
  const { way, part, weights, change, base } = payload;
  const slots = weights === undefined ? [] : slotsOf(layout, part);
  const frame: Frame = {
    v: 1,
    model,
    age: payload.age,
    codec: packing.weights.codec,
    tensors: weights === undefined ? [] : pack(weights, slots, packing.weights.pack),
    ...(way === 'peer' ? {} : { way }),
    ...(part === undefined ? {} : { part }),
    ...(change === undefined
      ? {}
      : { change: { codec: packing.change.codec, tensors: pack(change, layout.slots, packing.change.pack) } }),
    ...(base === undefined ? {} : { base }),
  };
  return encode(frame);
}

/** Decodes untrusted bytes and checks them against the model: size, form, names, shapes, lengths, finite values. */
export function decodeFrame(bytes: Uint8Array, model: string, layout: Layout, models: 1 | 2 = 1): Decoded {
  const payload = decodeWhole(bytes, model, layout);
  if (payload !== undefined && isAge(payload.age) && isAge(payload.base ?? 0)) return { isValid: true, payload };
  return decodeAnyFrame(bytes, model, layout, models);
}

const isAge = (number: number): boolean => Number.isInteger(number) && number <= MAX_AGE;

/** {@link decodeFrame} without its short way. Only this says why a frame is refused. */
export function decodeAnyFrame(bytes: Uint8Array, model: string, layout: Layout, models: 1 | 2 = 1): Decoded {
  try {
    const what = { what: 'the frame', maxBytes: maxFrameBytes(layout, models) };
    const frame = decodeChecked(bytes, frameSchema, what);
    if (frame.model !== model) return refuse(`the frame belongs to model ${frame.model}, expected ${model}`);
    return { isValid: true, payload: payloadOf(frame, layout) };
  } catch (error) {
    if (error instanceof MalformedError || error instanceof InvalidFrameError) return refuse(error.message);
    throw error;
  }
}

/** The tensors, and pieces of tensors, within a part; offsets count from the start of the part. */
export function slotsOf(layout: Layout, part: Part | undefined): readonly Slot[] {
  if (part === undefined) return layout.slots;
  const [from, to] = rangeOf(part, layout.size);
  return layout.slots.flatMap((slot) => {
    const [first, last] = [Math.max(from, slot.offset), Math.min(to, slot.offset + slot.length)];
    return first < last ? [{ ...slot, offset: first - from, length: last - first }] : [];
  });
}

function pack(values: Float32Array, slots: readonly Slot[], how: Pack): Tensors {
  return slots.map(({ name, shape, offset, length }) => {
    const { scale, data } = how(values.subarray(offset, offset + length), shape);
    return { name, shape: [...shape], data, ...(scale === undefined ? {} : { scale }) };
  });
}

function payloadOf(frame: Frame, layout: Layout): Payload {
  const { way = 'peer', part, change, base } = frame;
  const payload = { way, age: frame.age, part, base } as const;
  const hasWeights = frame.tensors.length > 0 || change === undefined;
  return {
    ...payload,
    ...(hasWeights ? { weights: unpack(frame.tensors, slotsOf(layout, part), frame.codec) } : {}),
    ...(hasWeights && frame.codec === 'int8' && { scales: frame.tensors.map(({ scale = 0 }) => scale) }),
    ...(change === undefined ? {} : { change: unpack(change.tensors, layout.slots, change.codec) }),
  };
}

class InvalidFrameError extends Error {
  override readonly name = 'InvalidFrameError';
}

function unpack(found: Tensors, slots: readonly Slot[], codec: Codec): Float32Array {
  if (found.length !== slots.length) {
    throw new InvalidFrameError(`the frame has ${found.length} tensors, this model has ${slots.length}`);
  }
  const flat = new Float32Array(slots.reduce((size, { length }) => size + length, 0));
  for (const [i, slot] of slots.entries()) {
    const tensor = found[i];
    if (tensor === undefined || !sameTensor(tensor, slot)) {
      throw new InvalidFrameError(`tensor ${i} is ${describe(tensor)}, this model has ${describe(slot)} there`);
    }
    const into = flat.subarray(slot.offset, slot.offset + slot.length);
    const wrong = UNPACK[codec](tensor, into, slot.shape);
    if (wrong !== undefined) throw new InvalidFrameError(`tensor ${slot.name} ${wrong}`);
    if (!allFinite(into)) throw new InvalidFrameError(`tensor ${slot.name} holds a number that is not finite`);
  }
  return flat;
}

function refuse(reason: string): Decoded {
  return { isValid: false, reason: `Message refused: ${reason}.` };
}
