/** The piecewise linear encoding of preset tabular (Gorishniy, Rubachev and Babenko 2022). Pure. See ADR 63. */
import { z } from 'zod';
import { MAX_ENCODED_FEATURES } from '../../../api/index.ts';

export const MAX_RAMPS = 8192;

/** An input of the first layer: `(clamp(x, low, high) - offset) * factor` of a scaled feature x. */
export interface Ramp {
  readonly feature: number;
  readonly low: number;
  readonly high: number;
  readonly offset: number;
  readonly factor: number;
}

/** The first ramp of a feature covers its whole range, and each further one a bin. A constant feature has none. */
export type Encoding = readonly Ramp[];

const feature = z.int().min(0).lt(MAX_ENCODED_FEATURES);
const ramp = z
  .object({ feature, low: z.number(), high: z.number(), offset: z.number(), factor: z.number().positive() })
  .refine(({ low, high }) => low < high, 'is an empty bin');

/** Checks an {@link Encoding} that was received. */
export const encodingSchema: z.ZodType<Encoding> = z.array(ramp).min(1).max(MAX_RAMPS);

export const rampAt = ({ low, high, offset, factor }: Ramp, x: number): number =>
  ((x < low ? low : x > high ? high : x) - offset) * factor;

/** Encodes rows of scaled features. A result is valid until the next call. */
export function encoderOf(encoding: Encoding, columns: number): (features: Float32Array) => Float32Array {
  const width = encoding.length;
  let buffer = new Float32Array();
  return (features) => {
    const length = (features.length / columns) * width;
    if (buffer.length < length) buffer = new Float32Array(length);
    const encoded = buffer.subarray(0, length);
    for (let i = 0; i < width; i++) {
      const one = encoding[i] as Ramp;
      for (let from = one.feature, to = i; to < length; from += columns, to += width)
        encoded[to] = rampAt(one, features[from] as number);
    }
    return encoded;
  };
}
