import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { littleEndian, streamOf, type TensorStream, tensorsIn } from '../../../../../src/lib/codec/index.ts';
import { ModelError } from '../../../../../src/ml/data/index.ts';
import { type CodeInit, createCodeLearner } from '../../../../../src/ml/learning/code/code-learner.ts';
import { CheckpointStore, receiveWeights, type TrainingCode } from '../../../../../src/ml/learning/index.ts';
import { withSnapshot } from '../../../../../src/validator/learn/learner/with-snapshot.ts';
import { folder } from '../../../validator/fixtures.ts';

const spec = TrainingSpec.parse({ data: { partition: 'own' }, code: { runtime: 'local' } });
/** Too many for memory. */
const LARGE = 600_000;
const filled = (value: number, size = 1) => [{ name: 'w', shape: [size], data: new Float32Array(size).fill(value) }];
const lastOf = async (stream: TensorStream | undefined): Promise<number> => (await tensorsIn(stream!))[0]!.data.at(-1)!;

/** Code whose weights start at 4 and are its loss. It raises an error for 13, and gives NaN below 0. @param trained its weights after a round */
async function setUp(trained: number, { isFinished = true, size = 1, ...init }: Partial<CodeInit> & Options = {}) {
  const [place, evaluated, round] = [await folder(), [] as number[], { until: Promise.resolve() }];
  const incoming = join(place, 'incoming');
  const sent = (value: number) => receiveWeights(incoming, streamOf({ tensors: filled(value, size) }));
  const code = {
    folder: incoming,
    start: async () => ({ weights: await sent(4), rounds: undefined, frozen: undefined }),
    train: async () => ({ weights: await round.until.then(() => sent(trained--)), rows: 1, loss: 0, isFinished }),
    async evaluate(weights: TensorStream) {
      const loss = await lastOf(weights);
      evaluated.push(loss);
      return loss === 13 ? { error: 'unlucky' } : { loss: loss < 0 ? Number.NaN : loss, metrics: {}, otherMetrics: {} };
    },
    check: async () => undefined,
    finish: async () => undefined,
  } as unknown as TrainingCode;
  const model = { uid: 'uid', name: 'model', spec, probeSeed: 1 };
  const learner = createCodeLearner(code, { model, partition: { index: 0, of: 2 }, ...init });
  onTestFinished(() => learner.close());
  await learner.ready();
  return { learner, evaluated, round, place, incoming, present: async () => lastOf((await learner.snapshot()).stream) };
}

interface Options {
  readonly isFinished?: boolean;
  readonly size?: number;
}

describe('the learner of code', () => {
  it('shows only the result of a round, and evaluates equal weights once', async () => {
    const { learner, evaluated, present } = await setUp(1);
    await learner.update(1);
    expect([(await learner.snapshot()).age, await present()]).toEqual([0, 4]);
    expect([...new Float32Array((await learner.trainedWeights()).buffer)]).toEqual([1]);
    await learner.load({ age: 1, tensors: filled(2) });
    expect(await learner.update(0)).toMatchObject({ age: 1, rounds: 1, end: 'earlier' });
    expect(await learner.analyze(await learner.snapshot())).toMatchObject({
      metrics: { loss: 2 },
      baseline: { metrics: { loss: 4 } },
    });
    expect(evaluated).toEqual([4, 1, 2]);
  });

  it('evaluates only the average after its first round', async () => {
    const { learner, evaluated } = await setUp(3, { isFinished: false });
    for (const age of [1, 2]) {
      await learner.update(1);
      await learner.load({ age, tensors: filled(3.75 - age) });
      await learner.update(0);
    }
    expect(evaluated).toEqual([4, 3, 2.75, 1.75]);
  });

  it('tells known figures while the code trains, and asks for others afterwards', async () => {
    const { learner, evaluated, round } = await setUp(1);
    const { promise, resolve } = Promise.withResolvers<void>();
    round.until = promise;
    const [training, other] = [learner.update(1), learner.score({ age: 5, tensors: filled(7) })];
    expect([(await learner.score({ age: 0, tensors: filled(4) })).loss, evaluated]).toEqual([4, [4]]);
    resolve();
    expect([(await training).age, (await other).loss, evaluated]).toEqual([1, 7, [4, 1, 7]]);
  });

  it.each([
    [-1, 'The loss of the weights of round 1 is not finite'],
    [Number.NaN, 'In the weights of round 1, tensor w [1] has a number that is NaN'],
  ])('discards a round that gives %d', async (trained, message) => {
    const { learner } = await setUp(trained);
    await expect(learner.update(1)).rejects.toThrow(message);
    expect((await learner.update(0)).age).toBe(0);
  });

  it('gives weights no loss if the code raises an error for them', async () => {
    expect((await (await setUp(1)).learner.score({ age: 1, tensors: filled(13) })).loss).toBeNaN();
  });

  it.each([undefined, { mode: 'last' }] as const)(
    'warns of a result that is worse than the start, with best %j',
    async (best) => {
      const model = { uid: 'uid', name: 'model', spec: { ...spec, code: { ...spec.code!, best } }, probeSeed: 1 };
      const { learner } = await setUp(1, { model });
      const warningsOf = async (loss: number) => (await learner.endRun({ age: 1, tensors: filled(loss) })).warnings;
      expect(await warningsOf(5)).toEqual([expect.stringContaining('its loss is 5, and theirs 4')]);
      expect(await warningsOf(3)).toEqual([]);
    },
  );

  it('refuses operations that need its graph', async () => {
    await expect((await setUp(1)).learner.predict([])).rejects.toThrow('A Model with code has no operation predict');
  });

  it.each([[filled(7, 2)], [filled(Number.NaN)]])(
    'refuses weights that it cannot use, and keeps its own %#',
    async (tensors) => {
      const { learner, present } = await setUp(1);
      await expect(learner.load({ age: 1, tensors })).rejects.toThrow(ModelError);
      expect(await present()).toBe(4);
    },
  );
});

describe('architecture.from', () => {
  const saved = (tensors = filled(2), frozen?: string) => ({ codeStart: { stream: streamOf({ tensors }), frozen } });

  it('takes the place of the first weights', async () => {
    const { present, evaluated } = await setUp(1, saved());
    expect([await present(), evaluated]).toEqual([2, [2]]);
  });

  it.each([
    [saved(filled(1, 2)), 'is w [1], but in architecture.from it is w [2]'],
    [saved([]), 'in architecture.from it is missing'],
    [saved(filled(1), 'a'.repeat(64)), 'other frozen tensors'],
  ])('is refused with the weights of another model %#', async (init, words) => {
    await expect(setUp(1, init)).rejects.toThrow(words);
  });
});

describe('large weights', () => {
  it('move from the code into a file, and leave no other behind', async () => {
    const { learner, place, incoming } = await setUp(6, { size: LARGE });
    await learner.update(1);
    await learner.saveTrained(join(place, 'trained'));
    expect(readFileSync(join(place, 'trained')).equals(littleEndian(filled(6, LARGE)[0]!.data))).toBe(true);
    await expect.poll(() => readdirSync(incoming)).toEqual([]);
  });

  it('come back from a checkpoint, although the next result was loaded while it was written', async () => {
    const { learner, place } = await setUp(6, { size: LARGE });
    await learner.load({ age: 3, tensors: filled(5, LARGE) });
    await withSnapshot(learner, async (snapshot) => {
      await learner.load({ age: 4, tensors: filled(9, LARGE) });
      await new CheckpointStore(place).save(snapshot);
    });
    const next = await setUp(6, { size: LARGE, resume: await new CheckpointStore(place).load() });
    expect([(await next.learner.snapshot()).age, await next.present()]).toEqual([3, 5]);
  });
});
