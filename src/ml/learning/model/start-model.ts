import { z } from 'zod';
import type { Architecture } from '../../../api/index.ts';
import { elementsOf } from '../../../lib/codec/index.ts';
import { ModelError } from '../../data/index.ts';
import type { NamedTensor, StartModel, TargetScaling } from '../types.ts';
import { inSnakeCase, type JsonObject } from './layer-json.ts';
import { jsonOf } from './start-json.ts';
import { callOf, type GivenLayer, kerasModel, layersOfModel } from './topology.ts';
import { fromTensors, type Layout } from './weight-layout.ts';

const weightSchema = z.object({
  name: z.string().max(512),
  shape: z
    .array(
      z
        .int()
        .min(0)
        .max(2 ** 31),
    )
    .max(8),
  dtype: z.string().max(32),
  quantization: z.unknown().optional(),
});

const fileSchema = z.object({
  modelTopology: z.union([kerasModel, z.object({ model_config: kerasModel }).transform((it) => it.model_config)]),
  weightsManifest: z.array(z.object({ weights: z.array(weightSchema).max(1024) })),
});

/** A model whose training is continued: its layers in the format of a spec, and its weights. */
export interface Start {
  readonly architecture: Architecture;
  /** @throws ModelError if the weights do not fit the layers */
  flat(layout: Layout): Float32Array;
}

/**
 * Reads a layers model of TensorFlow.js: a sequential or functional one, from Keras 2, Keras 3 or TensorFlow.js itself.
 * @param columns how many numbers a record has
 * @param target for regression: how labels are scaled for training
 * @throws ModelError that says what is wrong with the files
 */
export function startOf({ json, weights }: StartModel, columns: number, target?: TargetScaling): Start {
  const parsed = fileSchema.safeParse(jsonOf(json));
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    const where = issue?.path.join('.') ?? '';
    throw invalidModel(
      `model.json does not have the format of TensorFlow.js: ${where}: ${issue?.message ?? ''}`.slice(0, 300),
    );
  }
  const { modelTopology, weightsManifest } = parsed.data;
  const { layers, names } = layersOf(layersOfModel(modelTopology), modelTopology.class_name === 'Sequential', columns);
  const tensors = tensorsOf(
    weightsManifest.flatMap((group) => group.weights),
    weights,
    names,
  );
  return {
    // The layers are checked when the model is built.
    architecture: {
      layers: target === undefined ? layers : [...layers, scalingAfter(layers.at(-1), target)],
    } as unknown as Architecture,
    flat(layout) {
      const held = layout.slots.map(({ name }) => {
        const own = name.replace(/^([0-9]+)_[^/]*/, '$1');
        // In Keras 3, the weight of a DepthwiseConv2D is called `kernel`.
        const tensor = tensors.get(own) ?? tensors.get(own.replace('depthwise_', ''));
        if (tensor === undefined) throw invalidModel(`it has no weight ${name}`);
        return { ...tensor, name };
      });
      if (tensors.size > held.length) throw invalidModel('it has weights that belong to none of its layers');
      return fromTensors(held, layout);
    },
  };
}

/** Whether each layer is called as [[["before", 0, 0, {}]]], which is how Keras 2 writes a chain. */
const isPlainChain = (layers: readonly GivenLayer[]): boolean =>
  layers.slice(1).every(({ inbound_nodes: [call, ...others] = [] }, i) => {
    const [from, ...more] = callOf(call).tensors;
    const isOnly = Array.isArray(call) && others.length + more.length === 0;
    return isOnly && Array.isArray(from) && from[0] === (layers[i]?.name ?? configOf(layers[i]).name);
  });

const configOf = (layer: GivenLayer | undefined): JsonObject => inSnakeCase((layer?.config ?? {}) as JsonObject);

/** The layers in the format of a spec, and the names in the file of those that the graph numbers. */
function layersOf(
  own: readonly GivenLayer[],
  isSequential: boolean,
  columns: number,
): { readonly layers: readonly GivenLayer[]; readonly names: readonly (string | undefined)[] } {
  const [first] = own;
  const sides = inputSides(configOf(first), columns);
  if (elementsOf(sides) !== columns) {
    throw new ModelError(
      `The model of architecture.from takes records of shape [${sides.join(', ')}], but those of the data have ${columns} numbers. Use data of this shape.`,
    );
  }
  const kept = first?.class_name === 'InputLayer' ? own.slice(1) : own;
  const reshapes = sides.length < 2 ? [] : [{ class_name: 'Reshape', config: { target_shape: [...sides] } }];
  const names = [...reshapes, ...kept].map((layer: GivenLayer) => {
    const { name } = configOf(layer);
    return typeof name === 'string' ? name : layer.name;
  });
  if (!isSequential && !isPlainChain(own)) return { layers: own.map(withKeras3Calls), names };
  const chain = kept.map((layer) => ({ class_name: layer.class_name, config: configOf(layer) }));
  return { layers: [...reshapes, ...chain], names };
}

/** An existing model predicts in the unit of the labels, but training compares its output with scaled labels. */
function scalingAfter(last: GivenLayer | undefined, { offset, factor }: TargetScaling): GivenLayer {
  const layer = { class_name: 'Rescaling', config: { scale: factor, offset: -offset * factor } };
  if (last?.inbound_nodes === undefined) return layer;
  const from = String(last.name ?? configOf(last).name);
  return withKeras3Calls({ ...layer, name: 'target/scaling', inbound_nodes: [[[from, 0, 0]]] });
}

/** A spec takes `inbound_nodes` only as Keras 3 writes them. */
function withKeras3Calls({ module, inbound_nodes = [], ...layer }: GivenLayer): GivenLayer {
  const calls = inbound_nodes.map(callOf).map(({ tensors, options }) => ({
    args: tensors.map((keras_history) => ({ config: { keras_history } })),
    kwargs: options,
  }));
  return { ...layer, ...(typeof module === 'string' ? { module } : {}), inbound_nodes: calls };
}

/** The shape that the first layer takes. One side may be left open, such as the length of texts. */
function inputSides(config: JsonObject, columns: number): readonly number[] {
  const shape = config.batch_input_shape ?? config.batch_shape;
  const given = Array.isArray(shape) ? shape.slice(1) : [];
  const sides: readonly unknown[] = given.map(
    (side) => side ?? columns / elementsOf(given.map((one) => Number(one ?? 1))),
  );
  if (sides.length > 0 && sides.length <= 4 && sides.every((side) => Number.isSafeInteger(side) && Number(side) > 0)) {
    return sides as readonly number[];
  }
  throw invalidModel('its first layer has no input shape (batch_input_shape)');
}

/** The tensors by index of their layer and own name: `1/kernel`. */
function tensorsOf(
  specs: readonly z.output<typeof weightSchema>[],
  bytes: Uint8Array,
  names: readonly (string | undefined)[],
): ReadonlyMap<string, NamedTensor> {
  const tensors = new Map<string, NamedTensor>();
  let at = 0;
  for (const { name, shape, dtype, quantization } of specs) {
    if (dtype !== 'float32' || quantization !== undefined) {
      throw invalidModel(
        `weight ${name.slice(0, 80)} is ${quantization === undefined ? dtype : 'quantised'}, not float32`,
      );
    }
    const size = elementsOf(shape) * Float32Array.BYTES_PER_ELEMENT;
    if (!(at + size <= bytes.length))
      throw invalidModel(`the files with weights are too short: they end within weight ${name.slice(0, 80)}`);
    const own = ownName(name, names);
    if (own === undefined || tensors.has(own)) throw invalidModel(`weight ${name.slice(0, 80)} belongs to no layer`);
    // Copied, since a Float32Array must start at a multiple of four bytes.
    const data = new Float32Array(Uint8Array.prototype.slice.call(bytes, at, at + size).buffer);
    tensors.set(own, { name: own, shape, data });
    at += size;
  }
  if (at < bytes.length) throw invalidModel('the files with weights are longer than model.json says');
  return tensors;
}

/** Converts names such as `dense_1/kernel`, `sequential/dense_1/kernel:0` and `lstm/lstm_cell/kernel`. */
function ownName(name: string, layers: readonly (string | undefined)[]): string | undefined {
  const [variable, ...scopes] = name
    .replace(/:[0-9]+$/, '')
    .split('/')
    .reverse();
  const layer = scopes.slice(0, 2).find((scope) => layers.includes(scope));
  return layer === undefined ? undefined : `${layers.indexOf(layer)}/${variable}`;
}

const invalidModel = (why: string): ModelError =>
  new ModelError(
    `The model of architecture.from cannot be used: ${why}. Save it again, and create a new Model with it.`,
  );
