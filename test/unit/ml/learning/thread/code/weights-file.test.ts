import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../../src/api/index.ts';
import { littleEndian } from '../../../../../../src/lib/codec/index.ts';
import { ModelError } from '../../../../../../src/ml/data/index.ts';
import type { NamedTensor, Snapshot } from '../../../../../../src/ml/learning/index.ts';
import { createCodeEngine } from '../../../../../../src/ml/learning/thread/code/code-engine.ts';
import type { CallCode } from '../../../../../../src/ml/learning/thread/code/remote-code.ts';
import { inSharedMemory } from '../../../../../../src/validator/code/weights-body.ts';
import { folder } from '../../../../validator/fixtures.ts';

const spec = TrainingSpec.parse({
  data: { partition: 'own' },
  code: { runtime: 'local' },
  learning: { commonRounds: {} },
});
/** More than one part of a file. */
const WEIGHTS = 100_000;
const bytesOf = (value: number, length = WEIGHTS): Uint8Array => littleEndian(new Float32Array(length).fill(value));

/** Code that adds 1 to each weight in the memory that it shares with the engine. Its loss is the last weight. */
async function started() {
  const tensors = inSharedMemory([{ name: 'w', shape: [WEIGHTS] }], WEIGHTS);
  const { data } = tensors[0] as NamedTensor;
  const calls: string[] = [];
  const call = (method: string) => {
    if (method !== 'check') calls.push(method === 'evaluate' ? `evaluate ${data.at(-1)}` : method);
    if (method === 'trained') data.set(data.map((weight) => weight + 1));
    // As between threads, each answer has a new object for the same memory.
    return structuredClone({ tensors, loss: data.at(-1), metrics: {}, otherMetrics: {} });
  };
  const model = { uid: 'uid', name: 'model', spec, probeSeed: 1 };
  const engine = createCodeEngine(call as CallCode, { model, partition: { index: 0, of: 2 } });
  const place = await folder();
  const stored = (value: number, length?: number): Snapshot => {
    writeFileSync(join(place, `${value}`), bytesOf(value, length));
    return { age: 1, tensors: [], file: join(place, `${value}`) };
  };
  engine.load(stored(5));
  engine.update(0);
  engine.beginRound();
  calls.length = 0;
  return { engine, calls, stored, trained: join(place, 'trained') };
}

describe('code whose weights are in files', () => {
  it('trains from a file into another, and keeps the weights that it was given', async () => {
    const { engine, trained } = await started();
    engine.update(1);
    const digest = engine.saveTrained(trained);
    expect(readFileSync(trained).equals(bytesOf(6))).toBe(true);
    expect(digest).toBe(createHash('sha256').update(bytesOf(6)).digest('hex'));
    expect(engine.snapshot().tensors[0]?.data.at(-1)).toBe(5);
  });

  it('does not wait for the round to tell what it has measured before', async () => {
    const { engine, calls, stored } = await started();
    expect([engine.evaluate(stored(5)).loss, engine.validate(stored(5)), calls]).toEqual([5, 5, []]);
  });

  it.each(['during', 'after'])('keeps the trained weights if others are measured %s the round', async (when) => {
    const { engine, stored, trained } = await started();
    if (when === 'after') engine.update(1);
    expect(engine.evaluate(stored(9)).loss).toBe(9);
    if (when === 'during') engine.update(1);
    engine.saveTrained(trained);
    expect(readFileSync(trained).equals(bytesOf(6))).toBe(true);
  });

  it.each([
    ['of another size', 7, WEIGHTS - 1],
    ['with a number that is not finite', Number.NaN, WEIGHTS],
  ])('refuses a file %s, and keeps its weights', async (_, value, length) => {
    const { engine, stored } = await started();
    expect(() => engine.load(stored(value, length))).toThrow(ModelError);
    expect(engine.snapshot().tensors[0]?.data.at(-1)).toBe(5);
  });
});
