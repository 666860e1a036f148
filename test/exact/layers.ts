import { type Architecture, ModelSpec } from '../../src/api/index.ts';
import { type Random, seeded } from '../../src/lib/base/index.ts';
import type { ModelDescription } from '../../src/ml/learning/model/description.ts';
import { CompiledModel } from '../../src/ml/learning/runtime/compiled-model.ts';
import { InferenceModel } from '../../src/ml/learning/runtime/inference-model.ts';
import { type Backend, loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { buildModel } from '../../src/ml/learning/runtime/tensorflow/build-model.ts';
import { taskOf } from '../../src/ml/learning/task/tasks.ts';
import type { NamedTensor } from '../../src/ml/learning/types.ts';
import { CLASSES, COLUMNS, SAMPLES, type Sample, VOCABULARY } from './architectures.ts';
import type { Case } from './case.ts';

/** It fills no vector and no tile. */
const ROWS = 7;
const STEPS = 3;

export function descriptionOf({ architecture, task, isText }: Sample): ModelDescription {
  const scaling = { factor: isText ? 1 : 0.9 };
  const given = { ...task, task: task?.task ?? 'classification', architecture: architecture as Architecture };
  return { classes: CLASSES, columns: COLUMNS, scaling, ...given } as ModelDescription;
}

/** Builds a model with seeded weights. Those of the initializers are not exact. */
export async function compile(backend: Backend, sample: Sample, isExact = true): Promise<CompiledModel> {
  const description = descriptionOf(sample);
  const { architecture } = description;
  const task = taskOf(description);
  const learning = ModelSpec.shape.learning.parse({ batchSize: ROWS, ...sample.learning });
  const built = await buildModel(backend, architecture, { columns: COLUMNS }, task, 1);
  const model = new CompiledModel(backend, built, { architecture, learning }, COLUMNS, task, isExact);
  const random = seeded(2);
  const weights = Float32Array.from({ length: model.layout.size }, () => random() - 0.5);
  for (const { name, offset, length } of model.layout.slots) {
    if (name.includes('variance')) weights.fill(1, offset, offset + length);
  }
  model.write(weights);
  return model;
}

/** They include zeros of both signs, and subnormal numbers. */
export function featuresOf({ isText }: Sample, random: Random, rows = ROWS): Float32Array {
  const number = (): number => [0, -0, 1e-40][Math.floor(random() * 10)] ?? 4 * random() - 2;
  return Float32Array.from({ length: rows * COLUMNS }, isText ? () => Math.floor(random() * VOCABULARY) : number);
}

/** Takes the step that leads to this age, with rows and dropout that follow from the age. @returns the loss */
export function train(model: CompiledModel, sample: Sample, age: number): number {
  const random = seeded(age);
  const labels = Int32Array.from({ length: ROWS }, () => random() * (sample.task?.classes || CLASSES));
  model.reseed(age);
  return model.step(featuresOf(sample, random), labels, age);
}

export function weightsOf(model: CompiledModel): Float32Array {
  const weights = new Float32Array(model.layout.size);
  if (!model.read(weights)) throw new Error('The weights are not finite.');
  return weights;
}

export function tensorsOf(model: CompiledModel): NamedTensor[] {
  const weights = weightsOf(model);
  return model.layout.slots.map(({ name, shape, offset, length }) => ({
    name,
    shape,
    data: weights.slice(offset, offset + length),
  }));
}

let loaded: Promise<Backend> | undefined;

/** Trains each sample, and predicts with the result. */
export const LAYER_CASES: readonly Case[] = Object.entries(SAMPLES).map(([name, sample]) => ({
  name,
  async run(isExact) {
    loaded ??= loadBackend('wasm', () => undefined);
    const backend = await loaded;
    const model = await compile(backend, sample, isExact);
    if ((model.runtime === 'simd') !== name.startsWith('simd')) throw new Error(`${name} runs on ${model.runtime}.`);
    const losses = Float64Array.from({ length: STEPS }, (_, i) => train(model, sample, i + 1));
    const predictor = await InferenceModel.create(backend, name, descriptionOf(sample), isExact);
    predictor.write(tensorsOf(model));
    const requests = [1, ROWS].map((rows) => featuresOf(sample, seeded(0), rows));
    // These overflow in the first layer, and give NaN with a sign that depends on the processor.
    if (sample.isText !== true) requests.push(featuresOf(sample, seeded(0), 1).map((x) => Math.sign(x) * 3.4e38));
    const answers = requests.flatMap((features) => predictor.predict(features));
    return {
      training: [weightsOf(model), model.state(), losses],
      answers: answers.map((answer) => Float64Array.from(answer ?? [])),
    };
  },
}));
