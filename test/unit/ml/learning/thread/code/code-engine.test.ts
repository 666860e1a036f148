import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../../src/api/index.ts';
import type { NamedTensor } from '../../../../../../src/ml/learning/index.ts';
import { createCodeEngine } from '../../../../../../src/ml/learning/thread/code/code-engine.ts';
import type { CallCode } from '../../../../../../src/ml/learning/thread/code/remote-code.ts';

const spec = TrainingSpec.parse({
  network: 'default',
  data: { partition: 'own' },
  code: { runtime: 'local' },
  learning: { compression: { bits: 32 } },
});
const scalar = (value: number): NamedTensor[] => [{ name: 'w', shape: [1], data: Float32Array.of(value) }];

/** Code whose only weight starts at 4 and is its loss. It raises an error for the weight 13, and gives NaN for one below 0. @param trained its weight after a round */
function engineOf(trained: number, isFinished = true) {
  const evaluated: number[] = [];
  const call = (method: string, [weights]: NamedTensor[] = []) => {
    if (method === 'begin') return undefined;
    if (method === 'trained') return { tensors: scalar(trained--), loss: 0, isFinished };
    const loss = weights!.data[0]!;
    evaluated.push(loss);
    return loss === 13 ? { error: 'unlucky' } : { loss: loss < 0 ? Number.NaN : loss, metrics: {}, otherMetrics: {} };
  };
  const answer = (method: string, given: NamedTensor[]) =>
    method === 'start' ? { tensors: scalar(4) } : method === 'check' || call(method, given);
  const model = { uid: 'uid', name: 'model', spec, probeSeed: 1 };
  return { engine: createCodeEngine(answer as CallCode, { model, partition: { index: 0, of: 2 } }), evaluated };
}

describe('a model of code in the training thread', () => {
  it('shows only the result of a round, and evaluates equal weights once', () => {
    const { engine, evaluated } = engineOf(1);
    engine.update(1);
    expect(engine.snapshot()).toEqual({ age: 0, tensors: scalar(4) });
    expect([...new Float32Array(engine.trainedWeights().buffer)]).toEqual([1]);
    engine.load({ age: 1, tensors: scalar(2) });
    expect(engine.update(0)).toMatchObject({ age: 1, rounds: 1, end: 'earlier' });
    expect(engine.analyze(engine.snapshot())).toMatchObject({
      metrics: { loss: 2 },
      baseline: { metrics: { loss: 4 } },
    });
    expect(evaluated).toEqual([4, 1, 2]);
  });

  it('evaluates only the average after its first round', () => {
    const { engine, evaluated } = engineOf(3, false);
    for (const age of [1, 2]) {
      engine.update(1);
      engine.load({ age, tensors: scalar(3.75 - age) });
      engine.update(0);
    }
    expect(evaluated).toEqual([4, 3, 2.75, 1.75]);
  });

  it('answers for the settled weights while the code trains, without asking it', () => {
    const { engine, evaluated } = engineOf(1);
    engine.beginRound();
    expect([engine.score(engine.snapshot()).loss, engine.score().loss]).toEqual([4, 4]);
    expect(evaluated).toEqual([4]);
    expect(engine.update(1).age).toBe(1);
  });

  it('takes the trained weights before it asks the code for another evaluation, and trains no round twice', () => {
    const { engine, evaluated } = engineOf(1);
    engine.beginRound();
    expect(engine.score({ age: 5, tensors: scalar(7) }).loss).toBe(7);
    expect(evaluated).toEqual([4, 1, 7]);
    expect([engine.update(1).age, ...new Float32Array(engine.trainedWeights().buffer)]).toEqual([1, 1]);
  });

  it('reports the failure of a round to the loop, and not to the evaluation that has waited for it', () => {
    const { engine } = engineOf(-1);
    engine.beginRound();
    expect(engine.score({ age: 5, tensors: scalar(7) }).loss).toBe(7);
    expect(() => engine.update(1)).toThrow('The loss of the weights of round 1');
  });

  it('discards a round whose loss is not a number', () => {
    const { engine } = engineOf(-1);
    expect(() => engine.update(1)).toThrow('The loss of the weights of round 1 is not finite');
    expect(engine.update(0).age).toBe(0);
  });

  it('gives weights no loss if the code raises an error for them', () => {
    expect(engineOf(1).engine.score({ age: 1, tensors: scalar(13) }).loss).toBeNaN();
  });

  it('refuses operations that need its graph', () => {
    expect(() => engineOf(1).engine.predict([])).toThrow('A Model with code has no operation predict');
  });
});
