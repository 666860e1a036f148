import { type Architecture, LAYERS } from '../../api/index.ts';
import { ModelError } from '../../data/index.ts';
import type { TaskOutput } from '../task/task.ts';
import type { JsonObject, LayerJson, Topology } from './layer-json.ts';

/** Units of the hidden layer of preset mlp. */
const MLP_UNITS = 32;
/** Filters of the two convolutions of preset cnn. */
const CNN_FILTERS = [8, 16] as const;
/** Size of the embedding in preset text, and units of its hidden layer. */
const TEXT_UNITS = 16;

/** The shape of a model's input. */
export interface RecordShape {
  /** How many numbers a record has. */
  readonly columns: number;
  /** Shape of a record, if it is not a flat row. */
  readonly shape?: readonly number[] | undefined;
}

/**
 * The layers of a spec as a Sequential model whose output is logits. Layers get the names that identify their weights. The input is
 * flat rows of numbers; if records have another shape, the first layer reshapes them.
 * @throws ModelError if there is no layer, or if the records for preset cnn are not images
 */
export function topologyOf(architecture: Architecture, record: RecordShape, output: TaskOutput): Topology {
  const layers = withLogits(layersOf(architecture, record, output), output).map((layer, i) => named(layer, i));
  const [first, ...rest] = layers;
  if (first === undefined)
    throw new ModelError(`architecture.layers has only a ${output.activation}. Add a Dense layer before it.`);
  const shaped = { ...first, config: { ...first.config, batch_input_shape: [null, record.columns] } };
  return { class_name: 'Sequential', config: { name: 'model', layers: [shaped, ...rest] } };
}

/** Number of tokens, if features are token ids because the first layer is an Embedding; else undefined. */
export function vocabularyOf(architecture: Architecture): number | undefined {
  if (architecture.preset === 'text') return architecture.vocabulary;
  const first = (architecture.layers ?? []).find(({ class_name }) => class_name !== 'InputLayer');
  if (first?.class_name !== 'Embedding') return undefined;
  const tokens = inSnakeCase((first.config ?? {}) as JsonObject).input_dim;
  return typeof tokens === 'number' ? tokens : undefined;
}

function layersOf(architecture: Architecture, record: RecordShape, output: TaskOutput): LayerJson[] {
  if (architecture.layers !== undefined) return withReshape(architecture.layers.map(plainLayer), record);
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
    default:
      return [{ class_name: 'Dense', config: { units: MLP_UNITS, activation: 'relu' } }, last];
  }
}

/** Checks the type of a layer, and converts its arguments to snake case. @param layer from a spec, or from an unchecked file */
export function plainLayer(layer: { readonly class_name: string; readonly config?: object | undefined }): LayerJson {
  const { class_name } = layer;
  if (!(LAYERS as readonly string[]).includes(class_name)) {
    throw new ModelError(`Layer ${class_name.slice(0, 64)} is not supported. Use ${LAYERS.join(', ')}.`);
  }
  return { class_name, config: inSnakeCase((layer.config ?? {}) as JsonObject) };
}

/** Converts the names of arguments to snake case: TensorFlow.js also accepts camel case. */
function inSnakeCase(config: JsonObject): JsonObject {
  const spelled: JsonObject = {};
  for (const [key, value] of Object.entries(config)) {
    const snake = key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
    if (snake === key || !Object.hasOwn(config, snake)) spelled[snake] = value;
  }
  return spelled;
}

/** Adds a layer that reshapes flat rows for the first layer, if necessary. */
function withReshape(layers: readonly LayerJson[], { shape = [] }: RecordShape): LayerJson[] {
  const own = layers[0]?.class_name === 'InputLayer' ? layers.slice(1) : [...layers];
  const first = own[0]?.class_name;
  if (shape.length < 2 || first === 'Reshape') return own;
  const target_shape = shape.length === 2 && first === 'Conv2D' ? [...shape, 1] : [...shape];
  return [{ class_name: 'Reshape', config: { target_shape } }, ...own];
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

function withLogits(layers: readonly LayerJson[], output: TaskOutput): LayerJson[] {
  const last = layers.at(-1);
  if (last === undefined) return [];
  const before = layers.slice(0, -1);
  const activation = last.config.activation;
  if (last.class_name === 'Activation' && activation === output.activation) return before;
  if (last.class_name === 'Dense') {
    if (activation !== undefined && activation !== output.activation && activation !== 'linear') {
      throw new ModelError(
        `The last layer has activation ${String(activation)}, but models must ${output.purpose}. Set it to ${output.activation}.`,
      );
    }
    return [...before, { ...last, config: { ...last.config, activation: 'linear' } }];
  }
  return [...layers];
}

/** Sets the name of a layer. The default names of TensorFlow.js depend on which layers the process created before. */
function named(layer: LayerJson, index: number): LayerJson {
  const config: JsonObject = { ...layer.config, name: `${index}_${layer.class_name.toLowerCase()}` };
  for (const key of ['input_shape', 'batch_input_shape', 'batch_size']) delete config[key];
  return { class_name: layer.class_name, config };
}
