import type { LayersModel } from '@tensorflow/tfjs-layers';
import type { Architecture } from '../../../api/index.ts';
import { errorMessage } from '../../../base/index.ts';
import { ModelError } from '../../../data/index.ts';
import type { Json, JsonObject, Topology } from '../../model/layer-json.ts';
import { checkSizes } from '../../model/layer-sizes.ts';
import { type RecordShape, topologyOf } from '../../model/topology.ts';
import type { Task } from '../../task/task.ts';
import { mayBeDense } from '../simd/layers.ts';
import { type Backend, outsideWasm } from './backend.ts';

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

/**
 * Builds the model of a spec. Its first weights depend only on `seed`, so all validators start with the same ones.
 * Its output is logits; see TaskOutput.activation.
 * @throws ModelError if the layers do not fit each other, the data or the task
 */
export async function buildModel(
  backend: Backend,
  architecture: Architecture,
  record: RecordShape,
  { output }: Pick<Task, 'output'>,
  seed: number,
): Promise<LayersModel> {
  const topology = topologyOf(architecture, record, output);
  const { layers } = topology.config;
  checkSizes(layers, record.columns);
  const build = () => seededModel(backend, topology, record.columns, seed);
  // TensorFlow.js does not train a model of dense layers, so its memory must not reserve space for the weights.
  const isDense = mayBeDense(layers.map(({ class_name }) => class_name));
  const model = await (isDense ? outsideWasm(backend, build) : build());
  const shape = model.outputs[0]?.shape ?? [];
  if (model.outputs.length !== 1 || shape.length !== 2 || shape[1] !== output.units) {
    model.dispose();
    throw new ModelError(
      `The output of the last layer has shape [${shape.slice(1).join(', ')}], but it must be ${output.description}. ` +
        `End architecture.layers with {class_name: Dense, config: {units: ${output.units}, activation: ${output.activation}}}.`,
    );
  }
  return model;
}

/** Builds a model whose first weights depend only on `seed`, and runs it once. */
async function seededModel(backend: Backend, topology: Topology, columns: number, seed: number): Promise<LayersModel> {
  const draft = await load(backend, topology);
  const expanded = draft.toJSON(null, false) as unknown as { class_name: string; config: Json };
  draft.dispose();
  const model = await load(backend, {
    class_name: expanded.class_name,
    config: seedInitializers(expanded.config, { next: seed }) as JsonObject,
  });
  tryOnce(backend, model, columns);
  return model;
}

async function load(backend: Backend, topology: object): Promise<LayersModel> {
  try {
    // Cloned, because the library changes its argument.
    return await backend.layers.models.modelFromJSON(structuredClone(topology) as never);
  } catch (error) {
    throw buildError(error);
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
    throw buildError(error);
  }
}

function buildError(error: unknown): ModelError {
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
