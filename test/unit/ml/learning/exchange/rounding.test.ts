import { describe, expect, it } from 'vitest';
import { packInt8, unpackInt8 } from '../../../../../src/ml/learning/exchange/compression.ts';
import { isTooCoarse, RoundingError } from '../../../../../src/ml/learning/exchange/rounding.ts';
import { layoutOf } from '../../../../../src/ml/learning/model/weight-layout.ts';

const slotsOf = (name: string, { length }: readonly number[]) => layoutOf([{ name, shape: [length] }]).slots;

describe('weights that arrive with 8 bits', () => {
  function read(sent: readonly number[], own: readonly number[], name = 'dense/kernel'): readonly number[] {
    const [packed, received] = [packInt8(Float32Array.from(sent)), new Float32Array(sent.length)];
    unpackInt8(packed, received);
    new RoundingError(Float32Array.from(own), slotsOf(name, own)).addTo(received, [packed.scale!]);
    return [...received];
  }

  it('are the own ones, bit for bit, if the sender has the same, as in a frozen layer', () => {
    const frozen = Array.from({ length: 1000 }, (_, at) => Math.fround(Math.sin(at) ** 5));
    expect(read(frozen, frozen)).toEqual(frozen);
  });

  it('differ from the own ones by whole steps', () => {
    expect(read([127, 5, 7], [127, 5.25, 5.25])).toEqual([127, 5.25, 7.25]);
  });

  it('get nothing of own weights that are far larger', () => {
    expect(read([127, 5], [1e9, 1e6])).toEqual([127, 5]);
  });

  it('have no negative variance', () => {
    expect(read([127, 0.1], [127, 0.75], 'norm/moving_variance')).toEqual([127, 0.25]);
  });
});

it.each([
  ['dense/kernel', [1, -0.5, 0.001], false],
  ['dense/kernel', [1, 0, 0], false],
  ['dense/kernel', [0, 0, 0], false],
  ['dense/kernel', [-100, 1, 2], true],
  ['norm/moving_variance', [1, 0.5, 0.001], true],
  ['norm/moving_variance', [0.01, 0.005, 0], false],
])('8 bits are too few for %s with %j: %s', (name, weights, expected) => {
  expect(isTooCoarse(Float32Array.from(weights), slotsOf(name, weights))).toBe(expected);
});
