import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../../src/api/index.ts';
import { ModelError } from '../../../../../../src/ml/data/index.ts';
import { CodeFailedError, maxLossOf, type NamedTensor } from '../../../../../../src/ml/learning/index.ts';
import { createCodeEngine } from '../../../../../../src/ml/learning/thread/code/code-engine.ts';
import type { CallCode } from '../../../../../../src/ml/learning/thread/code/remote-code.ts';

const spec = TrainingSpec.parse({
  network: 'default',
  data: { partition: 'own' },
  code: { runtime: 'local' },
  learning: { compression: { bits: 32 } },
});
const scalar = (value: number): NamedTensor[] => [{ name: 'w', shape: [1], data: Float32Array.of(value) }];

/** Code whose only weight starts at 4 and is its loss. It raises an error for the weight 13. @param trained its weight after a round */
function engineOf(trained: number, frozen?: string, isFinished = true) {
  const evaluated: number[] = [];
  const call = (method: string, [weights]: NamedTensor[] = []) => {
    if (method === 'begin') return undefined;
    if (method === 'trained') return { tensors: scalar(trained--), loss: 0, isFinished };
    const loss = weights!.data[0]!;
    evaluated.push(loss);
    return loss === 13 ? { error: 'unlucky' } : { loss, metrics: {}, otherMetrics: {} };
  };
  const answer = (method: string, given: NamedTensor[]) =>
    method === 'start' ? { tensors: scalar(4), frozen } : method === 'check' || call(method, given);
  const model = { uid: 'uid', name: 'model', spec, probeSeed: 1 };
  return { engine: createCodeEngine(answer as CallCode, { model, partition: { index: 0, of: 2 } }), evaluated };
}

describe('a model of code in the training thread', () => {
  it('shows only settled weights, and evaluates equal ones once', () => {
    const { engine, evaluated } = engineOf(1);
    const other = engineOf(3).engine;
    engine.update(1);
    other.update(1);
    expect(engine.snapshot()).toEqual({ age: 0, tensors: scalar(4) });
    expect(engine.merge(other.message()!).accepted).toBe(true);
    expect(engine.update(0)).toMatchObject({ age: 1, rounds: 1, end: 'earlier' });
    expect(engine.snapshot()).toEqual({ age: 1, tensors: scalar(2) });
    expect(engine.analyze(engine.snapshot())).toMatchObject({
      metrics: { loss: 2 },
      baseline: { metrics: { loss: 4 } },
    });
    expect(evaluated).toEqual([4, 1, 2]);
  });

  it('keeps the settled weights through a merge that replaces the trained ones', () => {
    const [{ engine }, { engine: other }] = [engineOf(1), engineOf(3)];
    engine.update(1);
    other.update(1);
    expect(engine.merge(other.message()!, { relation: 'peer', trust: 1, share: 1 }).accepted).toBe(true);
    expect(engine.snapshot()).toEqual({ age: 0, tensors: scalar(4) });
  });

  it('evaluates only the average after its first round', () => {
    const [{ engine, evaluated }, other] = [engineOf(3, undefined, false), engineOf(2.5, undefined, false).engine];
    for (const _ of [1, 2]) {
      for (const one of [engine, other]) one.update(1);
      engine.merge(other.message()!, { relation: 'peer', trust: 1, share: 0.5 });
      for (const one of [engine, other]) one.update(0);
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
    expect([engine.update(1).age, engine.update(0).loss]).toEqual([1, 1]);
  });

  it('reports the failure of a round to the loop, and not to the evaluation that has waited for it', () => {
    const { engine } = engineOf(-1);
    engine.beginRound();
    expect(engine.score({ age: 5, tensors: scalar(7) }).loss).toBe(7);
    expect(() => engine.update(1)).toThrow('The loss of the weights of round 1');
  });

  it.each([
    ['merges frames again in the given order', 2, 2.5],
    ['merges nothing again after it has clipped weights', 8, 3.625],
  ])('%s', (_, theirs, expected) => {
    const [{ engine }, other] = [engineOf(3), engineOf(theirs).engine];
    for (const one of [engine, other]) one.update(1);
    const own = engine.message()!;
    engine.merge(other.message()!, { relation: 'peer', trust: 1, share: 0.5 });
    engine.mergeAgain(other.message()!, 1);
    engine.mergeAgain(own, 0.5);
    expect(engine.update(0).loss).toBe(expected);
  });

  it('discards a round with a negative loss', () => {
    const { engine } = engineOf(-1);
    expect(() => engine.update(1)).toThrow('The loss of the weights of round 1 is missing, negative or not finite');
    expect(engine.update(0).age).toBe(0);
  });

  it('fails a score with an error that rejects no proposal, if the code raises one', () => {
    const score = () => engineOf(1).engine.score({ age: 1, tensors: scalar(13) });
    expect(score).toThrow(CodeFailedError);
    expect(score).not.toThrow(ModelError);
  });

  it('refuses the weights of code with other frozen tensors', () => {
    const message = engineOf(1, 'a'.repeat(64)).engine.message()!;
    expect(engineOf(1, 'b'.repeat(64)).engine.merge(message).reason).toContain('with frozen tensors aaaa');
  });

  it('gives votes a tenth of the first loss as their margin', () => {
    expect(maxLossOf(spec, 0, engineOf(1).engine.code)).toBeCloseTo(0.4);
  });

  it('refuses operations that need its graph', () => {
    expect(() => engineOf(1).engine.predict([])).toThrow('A Model with code has no operation predict');
  });
});
