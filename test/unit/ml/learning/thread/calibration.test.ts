import { describe, expect, it } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { seeded } from '../../../../../src/lib/base/index.ts';
import { describeModel, type Snapshot } from '../../../../../src/ml/learning/index.ts';
import { InferenceModel } from '../../../../../src/ml/learning/runtime/inference-model.ts';
import { fitScale } from '../../../../../src/ml/learning/task/temperature.ts';
import { BestWeights } from '../../../../../src/ml/learning/thread/core/best-weights.ts';
import { engine, wasm } from '../fleet.ts';

const sigmoid = (x: number): number => 1 / (1 + Math.exp(-x));

/** Rows whose true log odds are `x`. */
function draws(length: number, seed = 1) {
  const random = seeded(seed);
  return Array.from({ length }, () => {
    const x = 5 * random() - 3.5;
    return { x, label: Number(random() < sigmoid(x)) };
  });
}

describe('a calibration', () => {
  it.each([0.7, 1, 8])('undoes logits that are %d times the true ones', (factor) => {
    const rows = draws(4000).map(({ x, label }) => ({ logits: Float32Array.of(0, factor * x), label, weight: 1 }));
    expect(Math.abs(fitScale(rows) * factor - 1)).toBeLessThan(0.1);
  });

  it('keeps the odds that class weights ask for', () => {
    const rows = draws(4000).map(({ x, label }) => ({
      logits: Float32Array.of(0, x + Math.log(9)),
      label,
      weight: label ? 9 : 1,
    }));
    expect(Math.abs(fitScale(rows) - 1)).toBeLessThan(0.1);
  });

  it('does not become certain because ten rows are right', () => {
    const rows = Array.from({ length: 10 }, () => ({ logits: Float32Array.of(0, 2), label: 1, weight: 1 }));
    expect(fitScale(rows)).toBeLessThan(1.2);
  });

  it('leaves restored weights as they are', () => {
    const calibrate = () => ({ flat: Float32Array.of(2), loss: 0 });
    const tracker = new BestWeights({ lossOf: () => 1, calibrate, rows: 1, batchSize: 1 });
    tracker.startWith(Float32Array.of(1), true);
    expect(tracker.best?.flat).toEqual(Float32Array.of(1));
  });
});

describe('the proposal of a tabular model', () => {
  const csv = (seed: number) =>
    Buffer.from(['x,y', ...draws(3000, seed).map(({ x, label }) => `${x},${label}`)].join('\n'));
  const data = {
    source: { configMap: { name: 'a' } },
    partition: 'own',
    split: { testRows: 100, validationRows: 1000 },
  };
  const architecture = { preset: 'tabular' };

  it('serves the true odds times the class weight, and is calibrated on public rows alone', async () => {
    const weight = 3;
    const classWeights = { byClass: { 1: String(weight) } };
    const teacher = await engine({
      spec: TrainingSpec.parse({ architecture, data, learning: { classWeights } }),
      data: csv(1),
      ownData: csv(2),
      isPublic: true,
    });
    while (teacher.age < 80) teacher.update();
    const overconfident = teacher.snapshot();
    for (const tensor of overconfident.tensors.slice(-2)) tensor.data.set(tensor.data.map((value) => 4 * value));

    const learning = { classWeights, privacy: { epsilon: '1' } };
    const spec = TrainingSpec.parse({ architecture, data, learning });
    const proposalWith = async (ownData: Buffer) => {
      const learner = await engine({ spec, data: csv(1), ownData, resume: structuredClone(overconfident) });
      learner.update(0);
      expect(learner.validate(), 'the weights in training stay').toBeCloseTo(teacher.validate(overconfident)!, 4);
      return learner.best(Number.POSITIVE_INFINITY)!;
    };
    const proposal = await proposalWith(Buffer.from('x,y\n1,0\n0,1'));
    expect((await proposalWith(csv(2))).tensors.at(-1)).toEqual(proposal.tensors.at(-1));
    expect(teacher.validate(proposal), 'a voter confirms the loss').toBeCloseTo(proposal.validationLoss, 5);

    const served = await InferenceModel.create(await wasm(), 'a', describeModel(spec, teacher.input));
    const xs = Float32Array.from(draws(100, 3), ({ x }) => x);
    const errorOf = ({ tensors }: Snapshot): number => {
      served.write(tensors);
      const errors = served
        .predict(xs.slice())
        .map((row, at) => Math.abs(row![1]! - sigmoid(xs[at]! + Math.log(weight))));
      return errors.reduce((a, b) => a + b) / xs.length;
    };
    expect(errorOf(overconfident)).toBeGreaterThan(0.1);
    expect(errorOf(proposal)).toBeLessThan(0.04);
    served.dispose();
  });
});

describe('private weights that are right but too sure', () => {
  const csv = Buffer.from(['x,y', ...draws(3000).map(({ x, label }) => `${x},${label}`)].join('\n'));
  const data = { source: { configMap: { name: 'a' } }, partition: 'own', split: { validationRows: 1000 } };
  const privacy = { epsilon: '1' };
  const dense = (units: number, activation: string) => ({ class_name: 'Dense', config: { units, activation } });

  /** A learner with such weights, and earlier weights that have learned less but have a lower loss. */
  async function tooSure(architecture: object, learning: object) {
    const files = { data: csv, ownData: csv, isPublic: true };
    const teacher = await engine({ spec: TrainingSpec.parse({ architecture, data }), ...files });
    const early = teacher.snapshot();
    while (teacher.age < 200) teacher.update();
    const sure = teacher.snapshot();
    for (const tensor of sure.tensors.slice(-2)) tensor.data.set(tensor.data.map((value) => 10 * value));
    expect(teacher.validate(sure)).toBeGreaterThan(teacher.validate(early)!);
    const spec = TrainingSpec.parse({ architecture, data, learning });
    return { teacher, early, sure, learner: await engine({ spec, ...files, resume: structuredClone(sure) }) };
  }

  it.each([
    ['the default preset', {}],
    ['layers with one output', { layers: [dense(8, 'relu'), dense(1, 'sigmoid')] }],
  ])('are proposed with a loss that is about the lowest, and that voters confirm: %s', async (_name, architecture) => {
    const { teacher, learner } = await tooSure(architecture, { privacy });
    learner.update(0);
    const proposal = learner.best(Number.POSITIVE_INFINITY)!;
    expect(proposal.validationLoss).toBeLessThan(1.05 * teacher.validate()!);
    expect(teacher.validate(proposal)).toBeCloseTo(proposal.validationLoss, 5);
  });

  it('are proposed as they are if the last weights are not those of a Dense layer', async () => {
    const layers = [dense(2, 'linear'), { class_name: 'LayerNormalization', config: {} }];
    const { learner, sure } = await tooSure({ layers }, { privacy });
    learner.update(0);
    expect(learner.best(Number.POSITIVE_INFINITY)!.tensors.at(-1)).toEqual(sure.tensors.at(-1));
  });

  it('beat earlier ones in common rounds, where the reference set still shows the harm', async () => {
    const { learner, early, sure } = await tooSure({}, { privacy, commonRounds: {} });
    expect(learner.validate(sure)).toBeLessThan(learner.validate(early)!);
    expect(learner.validate(sure, { index: 0, of: 2 })).toBeLessThan(learner.validate(early, { index: 0, of: 2 })!);
    expect(learner.score(sure).loss).toBeGreaterThan(learner.score(early).loss);
  });

  it('lose in common rounds without privacy', async () => {
    const { learner, early, sure } = await tooSure({}, { commonRounds: {} });
    expect(learner.validate(sure)).toBeGreaterThan(learner.validate(early)!);
  });
});
