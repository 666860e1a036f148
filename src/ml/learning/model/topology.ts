import { z } from 'zod';
import { type Architecture, LAYERS } from '../../../api/index.ts';
import { errorMessage } from '../../../lib/base/index.ts';
import { ModelError } from '../../data/index.ts';
import { cannotBuild, GRAPH_INPUT } from './graph-layer.ts';
import { inSnakeCase, isObject, type Json, type JsonObject, shown } from './layer-json.ts';

/** Keras writes about ten levels. */
const MAX_DEPTH = 64;

/** A layer as Keras or a user has written it. */
export interface GivenLayer {
  readonly class_name: string;
  readonly config?: object | undefined;
  readonly module?: string | null | undefined;
  readonly name?: string | undefined;
  readonly inbound_nodes?: readonly unknown[] | undefined;
}

/** A layer of a supported class, whose arguments are not checked yet. */
export interface SourceLayer {
  /** Identifies it in `inputs`. */
  readonly name: string;
  readonly className: string;
  readonly config: JsonObject;
  readonly inputs: readonly string[];
  readonly givenName?: string;
  readonly label: string;
  /** Whether Keras 3 has written it. Some values had another meaning before. */
  readonly isKeras3: boolean;
}

/** The layers of an architecture in topological order, without the InputLayer. */
export interface SourceModel {
  readonly layers: readonly SourceLayer[];
  readonly input?: SourceLayer;
}

const givenLayer = z.object({
  class_name: z.string().max(64),
  config: z.record(z.string(), z.unknown()).prefault({}),
  module: z.string().max(256).nullish(),
  name: z.string().max(256).optional(),
  inbound_nodes: z.array(z.unknown()).optional(),
});
const givenLayers = z.array(givenLayer).min(1).max(128);

/** A model in the JSON format of Keras or TensorFlow.js. */
export const kerasModel = z.object({
  class_name: z.enum(['Sequential', 'Model', 'Functional']),
  // In older files, `config` is the list of layers.
  config: z.preprocess(
    (config) => (Array.isArray(config) ? { layers: config } : config),
    z.object({ layers: givenLayers, output_layers: z.unknown().optional() }),
  ),
});

/** @throws ModelError if the model has several outputs */
export function layersOfModel({ config }: z.output<typeof kerasModel>): readonly GivenLayer[] {
  // One output is [name, node, tensor], alone or in a list or dictionary.
  const { output_layers = [] } = config;
  const outputs = isObject(output_layers) ? Object.values(output_layers) : [output_layers].flat();
  if (outputs.filter(Array.isArray).length > 1) throw cannotBuild('the model has several outputs', 'Keep one of them.');
  return config.layers;
}

/** The layers in `architecture.keras` or `architecture.layers`; undefined for a preset. @throws ModelError */
export function givenLayersOf({ keras, layers }: Architecture): readonly GivenLayer[] | undefined {
  const given = keras === undefined ? layers : layersOfText(keras);
  if (isConvertible(given, MAX_DEPTH)) return given;
  throw cannotBuild(`a layer has a field toString, or more than ${MAX_DEPTH} levels`, 'Remove that argument.');
}

/** Whether a value can be turned into a number or a text without an exception, which would count as a crash. */
function isConvertible(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null) return true;
  if (levels === 0 || Object.hasOwn(value, 'toString')) return false;
  return Object.values(value).every((inner) => isConvertible(inner, levels - 1));
}

function layersOfText(keras: string): readonly GivenLayer[] {
  const fix = 'Set it to the output of model.to_json() of a sequential or functional model.';
  let json: unknown;
  try {
    json = JSON.parse(keras);
  } catch (error) {
    throw cannotBuild(`architecture.keras is not valid JSON (${errorMessage(error).slice(0, 120)})`, fix);
  }
  const parsed = kerasModel.safeParse(json);
  if (parsed.success) return layersOfModel(parsed.data);
  const [issue] = parsed.error.issues;
  throw cannotBuild(`architecture.keras is not a Keras model (${issue?.path.join('.')}: ${issue?.message})`, fix);
}

/**
 * Connects layers: by their `inbound_nodes` if they have any, else each to the one before it.
 * @throws ModelError if a class is not supported, or if the layers do not lead from one input to one output
 */
export function sourceModelOf(given: readonly GivenLayer[]): SourceModel {
  const isFunctional = given.some(({ inbound_nodes = [] }) => inbound_nodes.length > 0);
  const layers: SourceLayer[] = [];
  const names = new Map<string | undefined, string>();
  let input: SourceLayer | undefined;
  for (const [index, one] of given.entries()) {
    const layer = sourceLayerOf(one, index);
    if (isFunctional && names.has(layer.givenName)) throw cannotBuild(`${layer.label} has no name of its own`);
    if (layer.className === 'InputLayer') {
      if (index > 0) throw cannotBuild(`${layer.label} is not the first layer, but a model can have only one input`);
      input = layer;
    } else {
      const inputs = isFunctional ? inputsOf(one, layer.label, names) : [layers.at(-1)?.name ?? GRAPH_INPUT];
      layers.push({ ...layer, inputs });
    }
    names.set(layer.givenName, layer === input ? GRAPH_INPUT : layer.name);
  }
  const used = new Set(layers.flatMap(({ inputs }) => inputs));
  const loose = layers.slice(0, -1).find(({ name }) => !used.has(name));
  if (loose !== undefined) throw cannotBuild(`no layer uses ${loose.label}, but a model can have only one output`);
  return input === undefined ? { layers } : { layers, input };
}

function sourceLayerOf(layer: GivenLayer, index: number): SourceLayer {
  const { class_name: className, module } = layer;
  const config = inSnakeCase((layer.config ?? {}) as JsonObject);
  const givenName = layer.name ?? (typeof config.name === 'string' ? config.name : undefined);
  const where = `layer ${givenName === undefined ? index : shown(givenName)}`;
  const isCustom = typeof module === 'string' && !/^(tf_)?keras(\.|$)/.test(module);
  if (isCustom || !(LAYERS as readonly string[]).includes(className)) {
    const kind = `${isCustom ? module.slice(0, 64).concat('.') : ''}${className.slice(0, 64)}`;
    throw new ModelError(`Layer ${kind} is not supported (${where}). Use ${LAYERS.join(', ')}.`);
  }
  return {
    name: String(index),
    className,
    config,
    inputs: [],
    ...(givenName === undefined ? {} : { givenName }),
    label: `${where} (${className})`,
    isKeras3: typeof module === 'string' || isObject(config.dtype),
  };
}

function inputsOf(layer: GivenLayer, label: string, names: ReadonlyMap<string | undefined, string>): string[] {
  const [call, ...others] = layer.inbound_nodes ?? [];
  if (others.length > 0) throw cannotBuild(`${label} is called several times`, 'Use a new layer for each call.');
  const { tensors, options } = callOf(call);
  for (const [key, value] of Object.entries(options)) {
    // Keras replaces `training: false` while it trains.
    if (value === null || (key === 'training' && value === false)) continue;
    throw cannotBuild(`${label} is called with the argument ${shown(key)}, which is not supported`);
  }
  if (tensors.length === 0) throw cannotBuild(`${label} has no input`);
  return tensors.map((tensor) => {
    const [from, node, output] = Array.isArray(tensor) ? tensor : [];
    const name = typeof from === 'string' ? names.get(from) : undefined;
    if (name !== undefined && node === 0 && output === 0) return name;
    throw cannotBuild(`${label} has the input ${shown(tensor)}, which is not the output of an earlier layer`);
  });
}

/** The inputs of a call as [layer, node, tensor], and its other arguments. Keras 3 writes `{args, kwargs}`, Keras 2 a list. */
export function callOf(call: unknown): { readonly tensors: readonly Json[]; readonly options: JsonObject } {
  if (Array.isArray(call)) {
    const tensors = call.map((tensor: Json) => (Array.isArray(tensor) ? tensor : [tensor]));
    const options = tensors[0]?.[3];
    return { tensors: tensors.map((tensor) => tensor.slice(0, 3)), options: isObject(options) ? options : {} };
  }
  const { args = [], kwargs } = isObject(call) ? call : {};
  const tensors = [args]
    .flat(2)
    .map((arg) => (isObject(arg) && isObject(arg.config) ? arg.config.keras_history : arg) ?? null);
  return { tensors, options: isObject(kwargs) ? kwargs : {} };
}

/** Number of tokens, if features are token ids because an Embedding reads them; else undefined. @throws ModelError */
export function vocabularyOf(architecture: Architecture): number | undefined {
  if (architecture.preset === 'text') return architecture.vocabulary;
  const sizes = sourceModelOf(givenLayersOf(architecture) ?? [])
    .layers.filter(({ className, inputs }) => className === 'Embedding' && inputs[0] === GRAPH_INPUT)
    .flatMap(({ config }) => (typeof config.input_dim === 'number' ? [config.input_dim] : []));
  return sizes.length === 0 ? undefined : Math.min(...sizes);
}
