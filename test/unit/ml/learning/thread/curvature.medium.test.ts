import { expect, it } from 'vitest';
import { encodeFrame } from '../../../../../src/ml/learning/exchange/frame.ts';
import { packingOf } from '../../../../../src/ml/learning/exchange/strategies.ts';
import { fromTensors, layoutOf, mergeInto } from '../../../../../src/ml/learning/model/weight-layout.ts';
import type { Engine } from '../../../../../src/ml/learning/thread/engine.ts';
import { digitsSpec, fleet, messageOf } from '../fleet.ts';

const from = (peer: string) => ({ relation: 'peer', trust: 1, peer }) as const;

/** The mean of the served models with all weights a little lower, as ALIE makes it. */
function poisonFor(engines: readonly Engine[]): Uint8Array {
  const snapshots = engines.map((engine) => engine.snapshot());
  const layout = layoutOf(snapshots[0]!.tensors);
  const mean = new Float32Array(layout.size);
  for (const [nth, { tensors }] of snapshots.entries()) mergeInto(mean, fromTensors(tensors, layout), 1 / (nth + 1));
  const weights = mean.map((weight) => weight - 0.03);
  return encodeFrame('uid-1', { way: 'peer', age: engines[0]!.age, weights }, layout, packingOf({ bits: 32 }));
}

/** The share of the way to the poison that a validator goes, in a fleet of eight with different classes. */
async function moveWith(clip: string): Promise<number> {
  const engines = await fleet(8, { spec: digitsSpec({ data: { partition: 'byLabel' }, learning: { clip } }) });
  for (let exchange = 0; exchange < 12; exchange++) {
    for (const engine of engines) engine.update();
    const messages = engines.map(messageOf);
    for (const [at, engine] of engines.entries()) {
      const sender = (at + 1 + (exchange % (engines.length - 1))) % engines.length;
      engine.merge(messages[sender]!, from(`v${sender}`));
    }
  }
  const poison = poisonFor(engines);
  const before = engines[0]!.merge(poison, from('attacker')).distance;
  const after = engines[0]!.merge(poison, from('attacker')).distance;
  for (const engine of engines) engine.dispose();
  return 1 - after / before;
}

it('keeps near poison out of the weights of a real engine only with clip: curvature', async () => {
  expect(await moveWith('auto')).toBeGreaterThan(0.25);
  expect(await moveWith('curvature')).toBeLessThan(0.1);
});
