import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { packInt8 } from '../../../../../src/ml/learning/exchange/compression.ts';
import {
  decodeAnyFrame,
  decodeFrame,
  encodeAnyFrame,
  encodeFrame,
  MAX_AGE,
} from '../../../../../src/ml/learning/exchange/frame.ts';
import { packingOf } from '../../../../../src/ml/learning/exchange/strategies.ts';
import type { Payload } from '../../../../../src/ml/learning/exchange/strategy.ts';
import { decodeWhole, encodeWhole } from '../../../../../src/ml/learning/exchange/whole-frame.ts';
import { layoutOf } from '../../../../../src/ml/learning/model/weight-layout.ts';

const layout = layoutOf([
  { name: 'kernel', shape: [2, 13] },
  { name: 'größe', shape: [] },
  { name: 'bias', shape: [3] },
]);
const AGES = [0, 23, 24, 300, 70_000, 2 ** 32, MAX_AGE];
/** With 0 and 127 as the largest weight, the scale is a whole number, which has another encoding. */
const MAGNITUDES = [0, 1e-42, 0.01, 1, 127, 1e30];

function payloads(random: () => number): readonly Payload[] {
  return AGES.flatMap((age, at) =>
    MAGNITUDES.map((magnitude) => {
      const weights = Float32Array.from({ length: layout.size }, (_, i) => magnitude * (i ? 2 * random() - 1 : 1));
      return { way: 'peer', age, weights, base: random() < 0.5 ? undefined : AGES.at(-at) } as const;
    }),
  );
}

describe.each([8, 32] as const)('a frame with all weights in %i bits', (bits) => {
  const packing = packingOf({ bits });

  it('takes the short way, with the bytes and the result of the general one', () => {
    for (const payload of payloads(seeded(1))) {
      const bytes = encodeAnyFrame('uid', payload, layout, packing);
      expect(encodeWhole('uid', payload, layout, packing.weights.codec)).toEqual(bytes);
      const general = decodeAnyFrame(bytes, 'uid', layout);
      expect({ isValid: true, payload: decodeWhole(bytes, 'uid', layout) }).toStrictEqual(general);
    }
  });

  it('is accepted or refused as by the general decoder, after random changes', () => {
    const random = seeded(2);
    const below = (limit: number): number => Math.floor(random() * limit);
    const TELLING = [0, 0x17, 0x18, 0x1b, 0x20, 0x7f, 0x80, 0xf0, 0xfb, 0xff];
    for (const payload of payloads(random)) {
      const good = encodeFrame('uid', payload, layout, packing);
      for (let trial = 0; trial < Number(process.env.FRAME_TRIALS ?? 12); trial++) {
        const changed = [...good];
        const byte = random() < 0.5 ? below(256) : TELLING[below(TELLING.length)]!;
        changed.splice(below(good.length + 1), random() < 0.9 ? 1 : 0, ...(random() < 0.9 ? [byte] : []));
        const bytes = Uint8Array.from(changed);
        expect(decodeFrame(bytes, 'uid', layout)).toStrictEqual(decodeAnyFrame(bytes, 'uid', layout));
      }
    }
  });

  it.each([{ age: 1.5 }, { base: 1.5 }, { base: MAX_AGE + 1 }])('is refused with %o', (wrong) => {
    const bytes = encodeFrame('uid', { ...payloads(seeded(3))[0]!, ...wrong }, layout, packing);
    expect(decodeFrame(bytes, 'uid', layout).isValid).toBe(false);
  });

  it('is refused by another model with the same layout', () => {
    const bytes = encodeFrame('uid', payloads(seeded(3))[0]!, layout, packing);
    expect(decodeFrame(bytes, 'uie', layout).isValid).toBe(false);
  });
});

it('int8 rounds as Math.round does, also halfway between two steps', () => {
  const random = seeded(4);
  for (let trial = 0; trial < 200; trial++) {
    const step = Math.fround(Math.ceil(1000 * random()) / 1024);
    const values = Float32Array.from({ length: 509 }, (_, i) => ((i - 254) / 2) * step * (1 + (trial % 2) / 3));
    const { data, scale } = packInt8(values);
    expect(Buffer.compare(data, new Uint8Array(Int8Array.from(values, (x) => Math.round(x / scale!)).buffer))).toBe(0);
  }
});
