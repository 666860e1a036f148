import { type Architecture, ModelSpec } from '../../src/api/index.ts';
import type { ModelDescription } from '../../src/ml/learning/model/description.ts';
import { CompiledModel } from '../../src/ml/learning/runtime/compiled-model.ts';
import { InferenceModel } from '../../src/ml/learning/runtime/inference-model.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { buildModel } from '../../src/ml/learning/runtime/tensorflow/build-model.ts';
import { taskOf } from '../../src/ml/learning/task/tasks.ts';
import { median } from '../figures.ts';
import { type FigureName, type Row, row } from './figures.ts';
import { CLASSES, layer, ROWS } from './stepper.ts';
import { layersOf } from './steps.ts';

/** CPU time of one measurement. */
const TURN_MICROSECONDS = 100_000;

const TANH = layer('Activation', { activation: 'tanh' });
/** With a first layer that the SIMD trainer lacks, TensorFlow.js computes the model. */
const MODELS = [
  { name: 'small', columns: 64, hidden: 32, first: [] },
  { name: 'dense', columns: 784, hidden: 128, first: [] },
  { name: 'convolution', columns: 784, hidden: null, first: [] },
  { name: 'tfjs_dense', columns: 784, hidden: 128, first: [TANH] },
  { name: 'tfjs_convolution', columns: 784, hidden: null, first: [TANH] },
] as const;

export const EXACT_FIGURES = MODELS.flatMap(({ name }): FigureName[] => [
  `exact_${name}_step_times`,
  `exact_${name}_answer_times`,
]);

/** CPU time with exact arithmetic, as a multiple of that without. Both take turns, since other load may slow down the machine. */
export async function exact(rounds: number): Promise<readonly Row[]> {
  const backend = await loadBackend('wasm', () => undefined);
  const learning = ModelSpec.shape.learning.parse({ batchSize: ROWS, optimizer: { learningRate: '0.001' } });
  const labels = Int32Array.from({ length: ROWS }, (_, i) => i % CLASSES);
  const rows: Row[] = [];
  for (const { name, columns, hidden, first } of MODELS) {
    const architecture = { layers: [...first, ...layersOf({ columns, hidden })] } as Architecture;
    const scaling = { factor: 1 };
    const description: ModelDescription = { task: 'classification', architecture, classes: CLASSES, columns, scaling };
    const features = Float32Array.from({ length: ROWS * columns }, Math.random);
    const workOf = async (isExact: boolean) => {
      const task = taskOf(description);
      const built = await buildModel(backend, architecture, { columns }, task, 1);
      const model = new CompiledModel(backend, built, { architecture, learning }, columns, task, isExact);
      const predictor = await InferenceModel.create(backend, name, description, isExact);
      return { step: () => model.step(features, labels, 1), answer: () => predictor.predict(features) };
    };
    const [usual, exactly] = [await workOf(false), await workOf(true)];
    for (const work of ['step', 'answer'] as const) {
      // The first round is a warm-up, in which the code is compiled.
      const ratios = Array.from({ length: rounds + 1 }, () => timeOf(exactly[work]) / timeOf(usual[work])).slice(1);
      const detail = `${columns} inputs, ${hidden ?? 'two convolutions'}`;
      rows.push(row(`exact_${name}_${work}_times`, median(ratios), 'times', detail));
    }
  }
  return rows;
}

/** The mean CPU time of a call in this thread, which leaves out the compilers. */
function timeOf(work: () => unknown): number {
  const before = process.threadCpuUsage();
  for (let calls = 1; ; calls++) {
    work();
    const { user, system } = process.threadCpuUsage(before);
    if (user + system >= TURN_MICROSECONDS) return (user + system) / calls;
  }
}
