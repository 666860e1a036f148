import type { Architecture } from '../../../api/index.ts';
import { ModelError } from '../../data/index.ts';
import type { TaskOutput } from '../task/task-output.ts';
import type { RecordShape } from './input-shape.ts';
import type { LayerJson } from './layer-json.ts';

/** Units of the hidden layer of preset mlp. */
const MLP_UNITS = 32;
/** The same for regression, which has to follow a curve and not only to find a boundary. */
const REGRESSION_UNITS = 128;
/** Filters of the two convolutions of preset cnn. */
const CNN_FILTERS = [8, 16] as const;
/** Size of the embedding in preset text, and units of its hidden layer. */
const TEXT_UNITS = 16;
/** Units of both hidden layers of preset tabular. */
const TABULAR_UNITS = 64;
/** Its first weights are small, so that bins which say nothing add little noise. */
const TABULAR_INITIALIZER = { class_name: 'RandomUniform', config: { minval: -0.015, maxval: 0.015 } };

/** The layers of a preset. @throws ModelError if the records for preset cnn are not images */
export function presetLayers(architecture: Architecture, record: RecordShape, output: TaskOutput): LayerJson[] {
  const last = { class_name: 'Dense', config: { units: output.units, activation: output.activation } };
  switch (architecture.preset) {
    case 'logistic':
      return [last];
    case 'pegasos':
      // Two weight vectors with opposite signs, which start at zero; see Pegasos in tensorflow-trainer.ts.
      return [{ class_name: 'Dense', config: { ...last.config, use_bias: false, kernel_initializer: 'zeros' } }];
    case 'cnn':
      return [...convolutions(imageShape(record)), { class_name: 'Flatten', config: {} }, last];
    case 'text':
      return [
        { class_name: 'Embedding', config: { input_dim: architecture.vocabulary ?? 0, output_dim: TEXT_UNITS } },
        { class_name: 'GlobalAveragePooling1D', config: {} },
        { class_name: 'Dense', config: { units: TEXT_UNITS, activation: 'relu' } },
        last,
      ];
    case 'tabular': {
      const config = { units: TABULAR_UNITS, activation: 'relu' };
      return [
        { class_name: 'Dense', config: { ...config, kernel_initializer: TABULAR_INITIALIZER } },
        { class_name: 'Dense', config },
        last,
      ];
    }
    default: {
      const units = output.activation === 'linear' ? REGRESSION_UNITS : MLP_UNITS;
      return [{ class_name: 'Dense', config: { units, activation: 'relu' } }, last];
    }
  }
}

/** Height, width and channels of a record. @throws ModelError if it cannot be an image */
function imageShape({ columns, shape = [] }: RecordShape): [number, number, number] {
  const [height = 0, width = 0, channels = 1] = shape;
  if (shape.length === 2 || shape.length === 3) return [height, width, channels];
  const side = Math.sqrt(columns);
  if (shape.length < 2 && Number.isInteger(side)) return [side, side, 1];
  throw new ModelError(
    `architecture.preset cnn needs images, but ${columns} columns are not a square image. Set data.shape to [height, width, channels].`,
  );
}

function convolutions([height, width, channels]: [number, number, number]): LayerJson[] {
  let side = Math.min(height, width);
  const layers: LayerJson[] = [{ class_name: 'Reshape', config: { target_shape: [height, width, channels] } }];
  for (const filters of CNN_FILTERS) {
    layers.push({
      class_name: 'Conv2D',
      config: { filters, kernel_size: [3, 3], padding: 'same', activation: 'relu' },
    });
    if (side >= 2) layers.push({ class_name: 'MaxPooling2D', config: { pool_size: [2, 2] } });
    side = Math.floor(side / 2);
  }
  return layers;
}
