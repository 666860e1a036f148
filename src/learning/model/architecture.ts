import type { LayersModel } from '@tensorflow/tfjs-layers';
import { type Architecture, LAYERS } from '../../api/index.ts';
import { errorMessage } from '../../base/index.ts';
import { ModelError } from '../../data/index.ts';
import { type Backend, outsideWasm } from './backend.ts';
import type { Json, JsonObject, LayerJson, Topology } from './layer-json.ts';
import { checkSizes } from './layer-sizes.ts';
import { mayBeDense } from './simd/layers.ts';

/** Initializers that use random numbers and need a seed. */
const RANDOM_INITIALIZERS = new Set([
  'RandomNormal',
  'RandomUniform',
  'TruncatedNormal',
  'VarianceScaling',
  'GlorotNormal',
  'GlorotUniform',
  'HeNormal',
  'HeUniform',
  'LeCunNormal',
  'LeCunUniform',
  'Orthogonal',
]);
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
 * Builds the model of a spec. Its first weights depend only on `seed`, so all validators start with the same ones.
 * Its output is logits: a final softmax is removed, and applied in the loss and in `predict` instead, which is more accurate.
 * @throws ModelError if the layers do not fit each other, the data or the classes
 */
export async function buildModel(
  backend: Backend,
  architecture: Architecture,
  record: RecordShape,
  classes: number,
  seed: number,
): Promise<LayersModel> {
  const topology = topologyOf(architecture, record, classes);
  const { layers } = topology.config;
  checkSizes(layers, record.columns);
  const build = () => seededModel(backend, topology, record.columns, seed);
  // TensorFlow.js does not train a model of dense layers, so its memory must not keep room for the weights.
  const isDense = mayBeDense(layers.map(({ class_name }) => class_name));
  const model = await (isDense ? outsideWasm(backend, build) : build());
  const output = model.outputs[0]?.shape ?? [];
  if (model.outputs.length !== 1 || output.length !== 2 || output[1] !== classes) {
    model.dispose();
    throw new ModelError(
      `The output of the last layer has shape [${output.slice(1).join(', ')}], but it must be one number for each class. ` +
        `End architecture.layers with {class_name: Dense, config: {units: ${classes}, activation: softmax}}.`,
    );
  }
  return model;
}

/** Builds a model whose first weights depend only on `seed`, and runs it once. */
async function seededModel(backend: Backend, topology: Topology, columns: number, seed: number): Promise<LayersModel> {
  const draft = await load(backend, topology);
  const spelledOut = draft.toJSON(null, false) as unknown as { class_name: string; config: Json };
  draft.dispose();
  const model = await load(backend, {
    class_name: spelledOut.class_name,
    config: seedInitializers(spelledOut.config, { next: seed }) as JsonObject,
  });
  tryOnce(backend, model, columns);
  return model;
}

/**
 * The layers of a spec as a Sequential model whose output is logits. Layers get the names that identify their weights. The input is
 * flat rows of numbers; if records have another shape, the first layer reshapes them.
 * @throws ModelError if there is no layer, or if the records for preset cnn are not images
 */
export function topologyOf(architecture: Architecture, record: RecordShape, classes: number): Topology {
  const layers = withLogits(layersOf(architecture, record, classes)).map((layer, i) => named(layer, i));
  const [first, ...rest] = layers;
  if (first === undefined) throw new ModelError('architecture.layers has only a softmax. Add a Dense layer before it.');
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

function layersOf(architecture: Architecture, record: RecordShape, classes: number): LayerJson[] {
  if (architecture.layers !== undefined) return arranged(architecture.layers.map(plainLayer), record);
  const last = { class_name: 'Dense', config: { units: classes, activation: 'softmax' } };
  switch (architecture.preset) {
    case 'logistic':
      return [last];
    case 'pegasos':
      // Two weight vectors with opposite signs, which start at zero; see Pegasos in network.ts.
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
function arranged(layers: readonly LayerJson[], { shape = [] }: RecordShape): LayerJson[] {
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

function withLogits(layers: readonly LayerJson[]): LayerJson[] {
  const last = layers.at(-1);
  if (last === undefined) return [];
  const before = layers.slice(0, -1);
  const activation = last.config.activation;
  if (last.class_name === 'Activation' && activation === 'softmax') return before;
  if (last.class_name === 'Dense') {
    if (activation !== undefined && activation !== 'softmax' && activation !== 'linear') {
      throw new ModelError(
        `The last layer has activation ${String(activation)}, but models must predict classes. Set it to softmax.`,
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

async function load(backend: Backend, topology: object): Promise<LayersModel> {
  try {
    // Cloned, because the library changes its argument.
    return await backend.layers.models.modelFromJSON(structuredClone(topology) as never);
  } catch (error) {
    throw misfit(error);
  }
}

/** Runs the model once, because some layers (Reshape) detect wrong sizes only when they get data. */
function tryOnce({ core }: Backend, model: LayersModel, columns: number): void {
  try {
    core.tidy(() => {
      model.apply(core.zeros([1, columns]), { training: false });
    });
  } catch (error) {
    model.dispose();
    throw misfit(error);
  }
}

function misfit(error: unknown): ModelError {
  const why = errorMessage(error).replace(/(?<![.\s])[.\s]*$/, '.');
  return new ModelError(`architecture.layers cannot be built: ${why} Fix the layers.`, { cause: error });
}

/** Sets a different seed for every random initializer in `value`. */
function seedInitializers(value: Json, seed: { next: number }): Json {
  if (Array.isArray(value)) return value.map((item) => seedInitializers(item, seed));
  if (value === null || typeof value !== 'object') return value;
  if (typeof value.class_name === 'string' && RANDOM_INITIALIZERS.has(value.class_name)) {
    const config = value.config !== null && typeof value.config === 'object' ? value.config : {};
    return { ...value, config: { ...(config as JsonObject), seed: seed.next++ } };
  }
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, seedInitializers(item, seed)]));
}
