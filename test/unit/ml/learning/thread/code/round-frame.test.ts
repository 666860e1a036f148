import { describe, expect, it } from 'vitest';
import { layoutOf } from '../../../../../../src/ml/learning/model/weight-layout.ts';
import { roundFraming } from '../../../../../../src/ml/learning/thread/code/round-frame.ts';

const tensors = [
  { name: 'b', shape: [] },
  { name: 'w', shape: [2] },
];
const framing = (of = tensors, model = 'uid', settled = [0, 0, 0]) =>
  roundFraming({ model, layout: layoutOf(of), settled: () => Float32Array.from(settled) });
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

  it('is read at an odd address', () => {
    const frame = Buffer.from([0, ...frameOf()]).subarray(1);
    expect(framing().decode(frame)).toMatchObject({ payload: { weights: Float32Array.of(0.1, 127, -2) } });
  });

  it.each([
    ['adds a change to the weights of its receiver', [-1, 10, -10], [-3, 10.5, -10.75]],
    ['lets a change take at most half of a tensor that is positive', [-1, 10, 0.25], [-3, 10.5, 0.125]],
  ])('%s', (_, settled, expected) => {
    const change = framing(tensors, 'uid', [1, 1, 1]).encodeChange(Float32Array.of(-1, 1.5, 0.25), 3);
    const decoded = framing(tensors, 'uid', settled).decode(change);
    expect(decoded).toMatchObject({ payload: { weights: Float32Array.from(expected) } });
  });

  it.each([
    [new Uint8Array(3), 'shorter than its trailer'],
    [Uint8Array.of(255, 255, 255, 255), 'shorter than its trailer'],
    [Uint8Array.of(255, 1, 0, 0, 0), 'not DAG-CBOR'],
    [Uint8Array.of(...new Uint8Array(4096), 0, 16, 0, 0), 'at most 2048'],
    [frameOf().subarray(4), 'has 8 bytes of weights, expected 12'],
    [frameOf(framing(), [0, 0, Number.NaN]), 'tensor w holds a number that is not finite'],
    [frameOf(framing(tensors, 'other')), 'belongs to model other'],
    [frameOf(framing(tensors.slice(0, 1))), 'tensor 1 is missing'],
    [frameOf(framing(tensors.toReversed())), 'tensor 0 is w [2]'],
  ])('is refused if it is malformed %#', (frame, reason) => {
    expect(framing().decode(frame)).toEqual({ isValid: false, reason: expect.stringContaining(reason) });
  });
});
