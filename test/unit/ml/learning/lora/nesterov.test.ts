import { expect, it } from 'vitest';
import { loraSettingsOf, ModelSpec } from '../../../../../src/api/index.ts';
import { AdamW } from '../../../../../src/ml/learning/thread/lora/adamw.ts';

/** How far each gradient moves a weight, at a rate of 1. */
function movesOf(nesterov: boolean | undefined, gradients: readonly number[]): number[] {
  const learning = ModelSpec.shape.learning.parse({ optimizer: { momentum: '0.5', nesterov } });
  const optimizer = new AdamW(1, loraSettingsOf({ architecture: {}, learning }));
  return gradients.map((gradient) => {
    const weights = Float32Array.of(0);
    optimizer.step(weights, Float32Array.of(gradient), 1, [{ offset: 0, length: 1, rate: 1, isDecayed: false }]);
    return weights[0]!;
  });
}

it.each([
  [true, 3 / 5],
  [undefined, 1 / 7],
])('with nesterov: %s keeps the learning rate, and turns back by %d', (nesterov, turn) => {
  expect(movesOf(nesterov, [1, 1, -1])).toEqual([-1, -1, turn].map((move) => expect.closeTo(move, 5)));
});

it('refuses nesterov without LoRA', () => {
  const spec = { data: { source: { builtin: 'digits' } }, learning: { optimizer: { nesterov: true } } };
  expect(ModelSpec.safeParse(spec).error?.message).toMatch(/nesterov.*without architecture.pretrained.lora/);
});
