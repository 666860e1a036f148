import { describe, expect, it } from 'vitest';
import { softmax } from '../../../../../src/ml/learning/task/logits.ts';
import { digitsSpec, engine } from '../fleet.ts';

const row = (value: number): number[] => Array(64).fill(value);
const overflows = {
  name: 'BadInputError',
  message: expect.stringMatching(/^Instance 1 has values so large that model digits overflows float32/),
};

/** A model of the digits whose weights are all the same. */
async function withWeights(weight: number, scale: string) {
  const one = await engine({ spec: digitsSpec({ data: { scale } }) });
  const tensors = one.snapshot().tensors.map((tensor) => ({ ...tensor, data: tensor.data.map(() => weight) }));
  one.load({ age: 1, tensors });
  return one;
}

describe('a prediction', () => {
  it('is refused for an instance that overflows in a layer', async () => {
    const one = await withWeights(1, '16');
    expect(() => one.predict([row(1), row(3e38)])).toThrow(expect.objectContaining(overflows));
  });

  it('is refused for an instance that overflows when it is scaled, also if ReLU hides that', async () => {
    const one = await withWeights(1, '0.5');
    expect(() => one.predict([row(1), row(-3e38)])).toThrow(expect.objectContaining(overflows));
  });

  it('blames the model if its own data overflow too', async () => {
    const one = await withWeights(1e30, '16');
    expect(() => one.predict([row(1)])).toThrow(expect.objectContaining({ reason: 'TrainingDiverged' }));
  });

  it.each([1e39, Number.POSITIVE_INFINITY])('is refused for %s, and names the column', async (value) => {
    const plain = await engine();
    expect(() => plain.predict([row(1).with(5, value)])).toThrow(/Instance 0 .* position 5 .* range of float32/);
    const data = Buffer.from(`colour,weight,kind\n${'red,1,dog\nblue,2,cat\n'.repeat(20)}`);
    const named = await engine({ spec: digitsSpec({ data: { classes: 2, split: { testRows: 4 } } }), data });
    expect(() => named.predict([['red', value]])).toThrow(`Instance 0 has ${value} for "weight", which is outside`);
  });

  it('has probabilities that add up to 1, however large the logits are', () => {
    expect(softmax(Float32Array.of(1e30, 1e30, 0))).toEqual([0.5, 0.5, 0]);
  });
});
