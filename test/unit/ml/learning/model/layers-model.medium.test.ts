import { describe, expect, it } from 'vitest';
import type { Architecture } from '../../../../../src/api/index.ts';
import { describeModel } from '../../../../../src/ml/learning/model/description.ts';
import { layersModelOf } from '../../../../../src/ml/learning/model/layers-model.ts';
import type { LearnableModelSpec } from '../../../../../src/ml/learning/spec.ts';
import type { Engine } from '../../../../../src/ml/learning/thread/engine.ts';
import { DIGITS, digitsSpec, engine, SPAMBASE, wasm } from '../fleet.ts';

/** The predictions of TensorFlow.js with the weights of a learner and the result of `layersModelOf`. */
async function predictedByTensorFlow(learner: Engine, spec: LearnableModelSpec, rows: number[][]) {
  const { core, layers } = await wasm();
  const { topology, scaling } = layersModelOf(describeModel(spec, learner.input));
  const tensors = [...learner.snapshot().tensors, ...scaling];
  const model = await layers.loadLayersModel(
    core.io.fromMemory({
      modelTopology: topology,
      weightSpecs: tensors.map(({ name, shape }) => ({ name, shape: [...shape], dtype: 'float32' })),
      weightData: Float32Array.from(tensors.flatMap(({ data }) => [...data])).buffer,
    }),
  );
  return (model.predict(core.tensor2d(rows)) as { arraySync(): number[][] }).arraySync();
}

const digitRows = [
  Array.from({ length: 64 }, (_, i) => i % 17),
  new Array(64).fill(0),
  Array.from({ length: 64 }, (_, i) => (i * 7) % 16),
];
const mailRows = [
  Array.from({ length: 57 }, (_, i) => i / 10),
  Array.from({ length: 57 }, (_, i) => (i === 56 ? 1500 : 0.3)),
];

describe('a model that is loaded by TensorFlow.js', () => {
  it.each([
    ['the preset', digitsSpec(), DIGITS, digitRows],
    ['the default scale of a built-in data set', digitsSpec({ data: { scale: undefined } }), DIGITS, digitRows],
    [
      'standardised features',
      digitsSpec({ data: { source: { builtin: 'spambase' }, classes: 2, scale: undefined } }),
      SPAMBASE,
      mailRows,
    ],
    ['logistic regression', digitsSpec({ architecture: { preset: 'logistic' } }), DIGITS, digitRows],
    ['preset cnn', digitsSpec({ architecture: { preset: 'cnn' } }), DIGITS, digitRows],
    [
      'preset cnn with data.shape',
      digitsSpec({ architecture: { preset: 'cnn' }, data: { shape: [4, 16] } }),
      DIGITS,
      digitRows,
    ],
    [
      'preset pegasos',
      digitsSpec({
        architecture: { preset: 'pegasos' },
        data: { source: { builtin: 'spambase' }, classes: 2, scale: undefined },
      }),
      SPAMBASE,
      mailRows,
    ],
    [
      'preset text',
      digitsSpec({
        architecture: { preset: 'text', vocabulary: 9 },
        data: { source: { configMap: { name: 'texts' } }, classes: 3, scale: undefined, split: { testRows: 10 } },
      }),
      Buffer.from(Array.from({ length: 60 }, (_, i) => `${i % 9},${(i * 5) % 9},${i % 3}`).join('\n')),
      [
        [0, 8],
        [3, 1],
      ],
    ],
    [
      'a convolution with batch normalisation and dropout',
      {
        ...digitsSpec(),
        architecture: {
          layers: [
            { class_name: 'Reshape', config: { target_shape: [8, 8, 1] } },
            { class_name: 'Conv2D', config: { filters: 4, kernel_size: [3, 3], activation: 'relu' } },
            { class_name: 'BatchNormalization' },
            { class_name: 'Flatten' },
            { class_name: 'Dropout', config: { rate: 0.5 } },
            { class_name: 'Dense', config: { units: 10 } },
            { class_name: 'Activation', config: { activation: 'softmax' } },
          ],
        } as Architecture,
      },
      DIGITS,
      digitRows,
    ],
  ])('gives the same predictions as its learner: %s', async (_what, spec, data, rows) => {
    const learner = await engine({ spec, data });
    for (let i = 0; i < 5; i++) learner.update();
    const predicted = await predictedByTensorFlow(learner, spec, rows);
    const expected = learner.predict(rows);
    expect(predicted).toHaveLength(rows.length);
    expected.forEach((row, r) => {
      row.forEach((probability, c) => {
        expect(predicted[r]![c]).toBeCloseTo(probability, 5);
      });
    });
    learner.dispose();
  });

  it('has one factor if all columns are scaled equally, else a factor and an offset for each column', async () => {
    const uniform = await engine();
    expect(uniform.input).toEqual({ columns: 64, classes: 10, scaling: { factor: 1 / 16 } });
    const spec = digitsSpec({ data: { source: { builtin: 'spambase' }, classes: 2, scale: undefined } });
    const { columns, scaling } = (await engine({ spec, data: SPAMBASE })).input;
    expect([columns, scaling.offset?.length, (scaling.factor as number[]).length]).toEqual([57, 57, 57]);
  });
});
