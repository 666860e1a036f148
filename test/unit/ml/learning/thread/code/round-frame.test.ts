import { describe, expect, it } from 'vitest';
import { layoutOf } from '../../../../../../src/ml/learning/model/weight-layout.ts';
import { roundFraming } from '../../../../../../src/ml/learning/thread/code/round-frame.ts';

const tensors = [
  { name: 'b', shape: [] },
  { name: 'w', shape: [2] },
];
const framing = (codec: 'f32' | 'int8' = 'f32', of = tensors, model = 'uid') =>
  roundFraming(model, layoutOf(of), codec);
const frameOf = (sender = framing(), values = [0.1, 127, -2]): Uint8Array =>
  sender.encode({ way: 'peer', age: 3, weights: Float32Array.from(values) });

describe('the frame of a round', () => {
  it('has its exact weights, which are read without a copy', () => {
    const frame = frameOf();
    const decoded = framing().decode(frame);
    expect(decoded).toEqual({
      isValid: true,
      payload: { way: 'peer', age: 3, weights: Float32Array.of(0.1, 127, -2) },
    });
    expect(decoded.isValid && decoded.payload.weights?.buffer).toBe(frame.buffer);
  });

  it.each([
    ['at an odd address', Uint8Array.of(0, ...frameOf()).subarray(1), [0.1, 127, -2]],
    ['with 8 bits', frameOf(framing('int8'), [3, 127, -2.2]), [3, 127, -2]],
  ])('is read %s', (_, frame, values) => {
    expect(framing().decode(frame)).toMatchObject({ payload: { weights: Float32Array.from(values) } });
  });

  it.each([
    [new Uint8Array(3), 'shorter than its trailer'],
    [Uint8Array.of(255, 255, 255, 255), 'shorter than its trailer'],
    [Uint8Array.of(255, 1, 0, 0, 0), 'not DAG-CBOR'],
    [Uint8Array.of(...new Uint8Array(4096), 0, 16, 0, 0), 'at most 2048'],
    [frameOf().subarray(4), 'has 8 bytes of weights, expected 12'],
    [frameOf(framing(), [0, 0, Number.NaN]), 'tensor w holds a number that is not finite'],
    [frameOf(framing('f32', tensors, 'other')), 'belongs to model other'],
    [frameOf(framing('f32', [{ name: 'w', shape: [3] }])), 'has 1 tensors'],
    [frameOf(framing('f32', tensors.toReversed())), 'tensor 0 is w [2]'],
  ])('is refused if it is malformed %#', (frame, reason) => {
    expect(framing().decode(frame)).toEqual({ isValid: false, reason: expect.stringContaining(reason) });
  });
});
