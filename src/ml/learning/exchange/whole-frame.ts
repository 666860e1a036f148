/**
 * The short way for the usual frame, which has all weights for an equal peer. Its bytes are those that frame.ts describes, but they are
 * written and recognised by a template. Each function returns undefined for anything else, and leaves that to frame.ts.
 */
import { allFinite, Hole, Template } from '../../../lib/codec/index.ts';
import type { Layout } from '../model/weight-layout.ts';
import { int8Scale, readInt8, WEIGHT_CODECS, writeInt8 } from './compression.ts';
import type { Payload } from './strategy.ts';

type WeightCodec = (typeof WEIGHT_CODECS)[number];

const BYTES_PER_WEIGHT = { int8: 1, f32: 4 } as const;
/** With a larger scale, a weight might not fit into a float32. */
const MAX_SCALE = 1e36;

/** The numbers of a template are the age, the base if there is one, and with int8 the scale of each tensor. */
interface Form {
  readonly codec: WeightCodec;
  readonly hasBase: boolean;
  readonly template: Template;
}

const known = new WeakMap<Layout, { readonly model: string; readonly forms: readonly Form[] }>();

function formsOf(model: string, layout: Layout): readonly Form[] {
  const cached = known.get(layout);
  if (cached?.model === model) return cached.forms;
  const number = new Hole('number');
  const forms = WEIGHT_CODECS.flatMap((codec) => {
    const tensors = layout.slots.map(({ name, shape, length }) => {
      const data = new Hole(length * BYTES_PER_WEIGHT[codec]);
      return { name, shape, data, ...(codec === 'int8' && { scale: number }) };
    });
    return [false, true].map((hasBase) => {
      const frame = { v: 1, model, age: number, codec, tensors, ...(hasBase && { base: number }) };
      return { codec, hasBase, template: new Template(frame) };
    });
  });
  known.set(layout, { model, forms });
  return forms;
}

export function encodeWhole(
  model: string,
  payload: Payload,
  layout: Layout,
  codec: WeightCodec,
): Uint8Array | undefined {
  const { way, age, base, weights, part, change } = payload;
  if (way !== 'peer' || weights?.length !== layout.size || (part ?? change) !== undefined) return undefined;
  const tensors = layout.slots.map(({ offset, length }) => weights.subarray(offset, offset + length));
  const scales = codec === 'int8' ? tensors.map(int8Scale) : [];
  const form = formsOf(model, layout).find((one) => one.codec === codec && one.hasBase === (base !== undefined));
  const written = form?.template.write(base === undefined ? [age, ...scales] : [age, base, ...scales]);
  if (written === undefined) return undefined;
  const { bytes, offsets } = written;
  tensors.forEach((values, i) => {
    const at = offsets[i] as number;
    if (codec === 'int8') writeInt8(values, scales[i] as number, bytes, at);
    else bytes.set(new Uint8Array(values.buffer, values.byteOffset, values.byteLength), at);
  });
  return bytes;
}

/** Reads untrusted bytes. The weights are finite. The caller checks the age and the base, which can be any numbers from 0 on. */
export function decodeWhole(bytes: Uint8Array, model: string, layout: Layout): Payload | undefined {
  for (const { codec, hasBase, template } of formsOf(model, layout)) {
    const found = template.match(bytes);
    if (found === undefined) continue;
    const { numbers, offsets } = found;
    const scales = codec === 'int8' ? numbers.slice(hasBase ? 2 : 1) : undefined;
    const weights = scales ? int8Weights(bytes, offsets, scales, layout) : float32Weights(bytes, offsets, layout);
    const base = hasBase ? numbers[1] : undefined;
    return (
      weights && { way: 'peer', age: numbers[0] as number, part: undefined, base, weights, ...(scales && { scales }) }
    );
  }
  return undefined;
}

function int8Weights(
  bytes: Uint8Array,
  offsets: readonly number[],
  scales: readonly number[],
  { slots, size }: Layout,
): Float32Array | undefined {
  if (scales.some((scale) => scale > MAX_SCALE)) return undefined;
  const weights = new Float32Array(size);
  slots.forEach(({ offset, length }, i) => {
    readInt8(bytes, offsets[i] as number, scales[i] as number, weights.subarray(offset, offset + length));
  });
  return weights;
}

function float32Weights(
  bytes: Uint8Array,
  offsets: readonly number[],
  { slots, size }: Layout,
): Float32Array | undefined {
  const weights = new Float32Array(size);
  const into = new Uint8Array(weights.buffer);
  slots.forEach(({ offset, length }, i) => {
    const at = offsets[i] as number;
    into.set(bytes.subarray(at, at + length * BYTES_PER_WEIGHT.f32), offset * BYTES_PER_WEIGHT.f32);
  });
  return allFinite(weights) ? weights : undefined;
}
