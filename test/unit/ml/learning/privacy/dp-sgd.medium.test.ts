import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import type { Architecture } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { budgetOf, noiseOf } from '../../../../../src/ml/learning/privacy/budget.ts';
import { DpSgd } from '../../../../../src/ml/learning/privacy/dp-sgd.ts';
import { secureRandom } from '../../../../../src/ml/learning/privacy/noise.ts';
import { CompiledModel } from '../../../../../src/ml/learning/runtime/compiled-model.ts';
import { buildModel } from '../../../../../src/ml/learning/runtime/tensorflow/build-model.ts';
import { taskOf } from '../../../../../src/ml/learning/task/tasks.ts';
import { DIGITS, digitsSpec, engine, wasm } from '../fleet.ts';

const [COLUMNS, ROWS] = [16, 5];
const PLAIN = { learningRate: '1' };
const specOf = (learning: object = {}) =>
  digitsSpec({ data: { partition: 'own' }, learning: { privacy: { epsilon: '3' }, ...learning } });
const layer = (class_name: string, config: object = {}) => ({ class_name, config });
const norm = (values: ArrayLike<number>): number => Math.hypot(...Array.from(values));
const mean = (values: readonly number[]): number => values.reduce((sum, x) => sum + x, 0) / values.length;
const variance = (values: readonly number[]): number => mean(values.map((x) => x * x)) - mean(values) ** 2;

async function modelOf(given: object, optimizer: object = PLAIN): Promise<CompiledModel> {
  const [backend, architecture] = [await wasm(), given as Architecture];
  const task = taskOf({ architecture, classes: 2 });
  const built = await buildModel(backend, architecture, { columns: COLUMNS }, task, 1);
  return new CompiledModel(backend, built, { ...specOf({ optimizer }), architecture }, COLUMNS, task);
}

function weightsOf(model: CompiledModel): Float32Array {
  const weights = new Float32Array(model.layout.size);
  model.read(weights);
  return weights;
}

const random = seeded(1);
/** Whole numbers, which are token ids too. */
const features = Float32Array.from({ length: ROWS * COLUMNS }, () => Math.floor(random() * 4));
const labels = Int32Array.from({ length: ROWS }, (_, row) => row % 2);

function clippedSum(model: CompiledModel, clip: number, rows = features): Float64Array {
  const sum = new Float64Array(model.layout.size);
  model.clipping!.addClipped(rows, labels.subarray(0, rows.length / COLUMNS), clip, sum);
  return sum;
}

const MODELS: [string, object, string][] = [
  ['mlp', { preset: 'mlp' }, 'simd'],
  ['cnn', { preset: 'cnn' }, 'simd'],
  ['text', { preset: 'text', vocabulary: 4 }, 'tensorflow'],
];

describe('clipping', () => {
  it.each(MODELS)('of %s gives the sum of the clipped gradients of single rows', async (_, architecture, runtime) => {
    const model = await modelOf(architecture);
    const start = weightsOf(model);
    const gradients = Array.from(labels, (_, row) => {
      model.step(features.slice(row * COLUMNS, (row + 1) * COLUMNS), labels.subarray(row, row + 1), 1);
      const gradient = weightsOf(model).map((weight, i) => start[i]! - weight);
      model.write(start);
      return gradient;
    });
    // Some are clipped, and some are not.
    const clip = mean(gradients.map(norm));
    const wanted = start.map((_, i) => ROWS * mean(gradients.map((one) => one[i]! * Math.min(1, clip / norm(one)))));
    expect(norm(clippedSum(model, clip).map((x, i) => x - wanted[i]!))).toBeLessThan(1e-4 * clip);
    expect(model.runtime).toBe(runtime);
    model.dispose();
  });

  it.each([{ preset: 'mlp' }, { preset: 'cnn' }, { preset: 'pegasos' }])(
    'bounds the effect of an extreme row on %j',
    async (architecture) => {
      const model = await modelOf(architecture);
      const without = clippedSum(model, 1, features.subarray(0, -COLUMNS));
      for (const extreme of [1e20, 3e38, Number.POSITIVE_INFINITY, Number.NaN]) {
        const sum = clippedSum(model, 1, features.slice().fill(extreme, -COLUMNS));
        expect(norm(sum.map((x, i) => x - without[i]!))).toBeLessThan(1.0001);
      }
      model.dispose();
    },
  );

  it.each<[object, object]>([
    [{ preset: 'mlp' }, { learningRate: '0.1', weightDecay: '0.1' }],
    [{ preset: 'mlp' }, { learningRate: '0.1', momentum: '0.9' }],
    [{ preset: 'logistic' }, { name: 'adam', learningRate: '0.01' }],
    [{ preset: 'pegasos' }, PLAIN],
  ])('that is too loose to matter gives ordinary steps for %j and %j', async (architecture, optimizer) => {
    const [ordinary, clipped] = [await modelOf(architecture, optimizer), await modelOf(architecture, optimizer)];
    for (const age of [1, 2]) {
      ordinary.step(features, labels, age);
      clipped.clipping!.descend(
        Float32Array.from(clippedSum(clipped, 1e9), (x) => x / ROWS),
        age,
      );
    }
    const wanted = weightsOf(ordinary);
    expect(norm(weightsOf(clipped).map((x, i) => x - wanted[i]!))).toBeLessThan(1e-4 * norm(wanted));
    for (const model of [ordinary, clipped]) model.dispose();
  });

  it('refuses batch normalization in a model that the API server has not seen', async () => {
    const layers = [layer('BatchNormalization'), layer('Dense', { units: 2 })];
    await expect(modelOf({ layers })).rejects.toThrow(/BatchNormalization cannot be used with learning.privacy/);
  });
});

describe('a step of DP-SGD', () => {
  const privacy = { ...specOf().learning.privacy!, clip: '2' };

  it('samples each row independently, and adds noise of the accounted size', () => {
    const [sizes, noise, chosen] = [[] as number[], [] as number[], new Set<number>()];
    let size = 0;
    const at = (positions: Int32Array) => {
      for (const position of positions) chosen.add(position);
      return { features: new Float32Array(), labels: positions };
    };
    const trainer = {
      addClipped: (_: unknown, { length }: { length: number }) => {
        size += length;
      },
      descend(gradient: Float32Array) {
        noise.push(...gradient);
        sizes.push(size);
        size = 0;
      },
    };
    const dpSgd = new DpSgd({ privacy, trainer, size: 21, batchSize: 4, rows: { size: 500, at }, random: seeded(2) });
    for (let age = 1; age <= 1000; age++) dpSgd.step(age);
    expect(chosen.size).toBe(500);
    expect(mean(sizes) / 10).toBeCloseTo(1, 1);
    expect(Math.abs(variance(sizes) / (10 * 0.98) - 1)).toBeLessThan(0.15);
    // By then the count of the rows is known within a few per cent.
    const [late, deviation] = [noise.slice(noise.length / 2), (noiseOf(privacy).noiseMultiplier * 2) / 10];
    expect(Math.abs(Math.sqrt(variance(late)) / deviation - 1)).toBeLessThan(0.08);
    expect(Math.abs(mean(late))).toBeLessThan(0.03 * deviation);
  });

  it('divides the noise of the budget between the gradients and the count', () => {
    const { noiseMultiplier, countNoise } = noiseOf(privacy);
    expect((noiseMultiplier ** -2 + countNoise ** -2) ** -0.5).toBeCloseTo(budgetOf(privacy).noiseMultiplier, 12);
  });

  /** An observer of all steps knows 300 rows, and guesses whether there is one more. It may choose its threshold afterwards. */
  it.each<[string, (gradient: Float32Array) => number]>([
    ['the size of the noise', (gradient) => -gradient.reduce((sum, one) => sum + one * one, 0)],
    ['the gradient of that row', (gradient) => gradient[0]! / norm(gradient)],
  ])('lets %s tell no more about a row than epsilon allows', (_, evidenceIn) => {
    const [audited, drawn, trials] = [{ ...privacy, epsilon: '1', steps: 20, samplingRate: '0.5' }, seeded(3), 200];
    const scores = Array.from({ length: trials }, (_, trial) => {
      let score = 0;
      const trainer = {
        addClipped(_: unknown, rows: ArrayLike<number>, clip: number, sum: Float64Array) {
          if (Array.from(rows).includes(300)) sum[0]! += clip;
        },
        descend(gradient: Float32Array) {
          score += evidenceIn(gradient);
        },
      };
      const rows = { size: 300 + (trial % 2), at: (labels: Int32Array) => ({ features: new Float32Array(), labels }) };
      const dpSgd = new DpSgd({ privacy: audited, trainer, size: 4000, batchSize: 512, rows, random: drawn });
      for (let age = 1; age <= audited.steps; age++) dpSgd.step(age);
      return score;
    });
    const rightWith = (limit: number): number =>
      mean(scores.map((one, trial) => Number(one > limit === (trial % 2 === 1))));
    // Epsilon 1 allows 73 %, but Gaussian noise leaves the best observer about 55 %.
    expect(Math.max(...scores.map(rightWith))).toBeLessThan(0.62);
  });

  it('has a generator that is uniform and does not repeat', () => {
    const values = Array.from({ length: 20_000 }, secureRandom());
    expect(new Set([...values, secureRandom()()]).size).toBe(20_001);
    expect(mean(values)).toBeCloseTo(0.5, 1);
    expect(12 * variance(values)).toBeCloseTo(1, 1);
  });
});

describe('an engine with privacy', () => {
  const lines = gunzipSync(DIGITS).toString().split('\n');
  const csv = (from: number, to: number): Uint8Array => Buffer.from(lines.slice(from, to).join('\n'));
  const create = (ownData: Uint8Array, learning: object = {}) =>
    engine({ spec: specOf(learning), data: csv(0, 450), ownData });

  it('takes only leased steps, with new noise, and returns no loss', async () => {
    const [one, other] = [await create(csv(450, 500)), await create(csv(450, 500))];
    expect(one.update()).toEqual({ age: 0, loss: Number.NaN, isLeased: true });
    expect(one.frame()).toEqual(other.frame());
    for (const each of [one, other]) expect(each.update(3)).toEqual({ age: 3, loss: Number.NaN, isLeased: true });
    expect(one.frame()).not.toEqual(other.frame());
  });

  it('takes all its steps, however many rows each has', async () => {
    const large = await create(csv(450, 1750), { privacy: { epsilon: '3', samplingRate: '1' } });
    expect(large.update(10).age).toBe(10);
  });

  it('gives the same answers for any private rows, except through its steps', async () => {
    const [one, other] = [await create(csv(450, 500)), await create(csv(500, 600))];
    const sender = await create(csv(600, 700));
    sender.update(5);
    const [first, second] = [one, other].map((each) => {
      const { ownNotes: _, ...input } = each.input;
      return [input, each.merge(sender.message()!), each.update(0), each.evaluate(), each.score(), each.validate()];
    });
    expect(first).toEqual(second);
  });
});
