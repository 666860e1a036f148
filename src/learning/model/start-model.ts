import { z } from 'zod';
import type { Architecture } from '../../api/index.ts';
import { ModelError } from '../../data/index.ts';
import type { NamedTensor, StartModel } from '../types.ts';
import type { LayerJson } from './layer-json.ts';
import { jsonOf } from './start-files.ts';
import { plainLayer } from './topology.ts';
import { fromTensors, type Layout } from './weight-layout.ts';

const layerSchema = z.object({
  class_name: z.string().max(64),
  name: z.string().max(256).optional(),
  config: z.record(z.string(), z.unknown()).prefault({}),
  inbound_nodes: z.array(z.unknown()).optional(),
});
type StartLayer = z.output<typeof layerSchema>;

const layersSchema = z.array(layerSchema).min(1).max(128);
const topologySchema = z.object({
  class_name: z.enum(['Sequential', 'Model', 'Functional']),
  // In older files, `config` is the list of layers.
  config: z.union([layersSchema, z.object({ layers: layersSchema }).transform(({ layers }) => layers)]),
});
const fileSchema = z.object({
  modelTopology: z.union([
    topologySchema,
    z.object({ model_config: topologySchema }).transform((it) => it.model_config),
  ]),
  weightsManifest: z.array(
    z.object({
      weights: z
        .array(
          z.object({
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
          }),
        )
        .max(1024),
    }),
  ),
});

/** A model whose training is continued: its layers in the format of a spec, and its weights. */
export interface Start {
  readonly architecture: Architecture;
  /** @throws ModelError if the weights do not fit the layers */
  flat(layout: Layout): Float32Array;
}

/**
 * Reads a layers model of TensorFlow.js: a Sequential one, or a functional one whose layers form a chain.
 * @param columns how many numbers a record has
 * @throws ModelError that says what is wrong with the files
 */
export function startOf({ json, weights }: StartModel, columns: number): Start {
  const parsed = fileSchema.safeParse(jsonOf(json));
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    const where = issue?.path.join('.') ?? '';
    throw invalidModel(
      `model.json does not have the format of TensorFlow.js: ${where}: ${issue?.message ?? ''}`.slice(0, 300),
    );
  }
  const { modelTopology, weightsManifest } = parsed.data;
  if (modelTopology.class_name !== 'Sequential') checkChain(modelTopology.config);
  const { layers, names } = layersOf(modelTopology.config, columns);
  const tensors = tensorsOf(
    weightsManifest.flatMap((group) => group.weights),
    weights,
    names,
  );
  return {
    // The types of layers were checked by plainLayer. Their configs are not checked in a spec either.
    architecture: { layers } as unknown as Architecture,
    flat(layout) {
      const held = layout.slots.map(({ name }) => {
        const tensor = tensors.get(name.replace(/^([0-9]+)_[^/]*/, '$1'));
        if (tensor === undefined) throw invalidModel(`it has no weight ${name}`);
        return { ...tensor, name };
      });
      if (tensors.size > held.length) throw invalidModel('it has weights that belong to none of its layers');
      return fromTensors(held, layout);
    },
  };
}

/** Checks that the input of each layer is the output of the one before: [[["before", 0, 0, {}]]]. */
function checkChain(layers: readonly StartLayer[]): void {
  layers.forEach(({ inbound_nodes }, i) => {
    const before = layers[i - 1];
    if (before === undefined) return;
    const name = before.name ?? before.config.name;
    const from = (inbound_nodes?.[0] as unknown[] | undefined)?.[0] as unknown[] | undefined;
    const isNext = inbound_nodes?.length === 1 && (inbound_nodes[0] as unknown[]).length === 1 && from?.[0] === name;
    if (!isNext) throw invalidModel('its layers do not form a chain, and other functional models are not supported');
  });
}

/** The layers in the format of a spec, and their names in the file. */
function layersOf(
  own: readonly StartLayer[],
  columns: number,
): { readonly layers: readonly LayerJson[]; readonly names: readonly (string | undefined)[] } {
  const [first] = own;
  const sides = inputSides(first?.config);
  if (sides.reduce((product, side) => product * side, 1) !== columns) {
    throw new ModelError(
      `The model of architecture.from takes records of shape [${sides.join(', ')}], but those of the data have ${columns} numbers. Use data of this shape.`,
    );
  }
  const kept = first?.class_name === 'InputLayer' ? own.slice(1) : own;
  const layers = kept.map((layer) => plainLayer(layer));
  const names = kept.map(({ name, config }) => (typeof config.name === 'string' ? config.name : name));
  if (sides.length < 2) return { layers, names };
  const arranging = { class_name: 'Reshape', config: { target_shape: [...sides] } };
  return { layers: [arranging, ...layers], names: [undefined, ...names] };
}

function inputSides(config: Readonly<Record<string, unknown>> | undefined): readonly number[] {
  const shape = config?.batch_input_shape ?? config?.batchInputShape ?? config?.batch_shape;
  const sides: readonly unknown[] = Array.isArray(shape) ? shape.slice(1) : [];
  if (sides.length > 0 && sides.length <= 4 && sides.every((side) => Number.isSafeInteger(side) && Number(side) > 0)) {
    return sides as readonly number[];
  }
  throw invalidModel('its first layer has no input shape (batch_input_shape)');
}

/** The tensors by index of their layer and own name: `1/kernel`. */
function tensorsOf(
  specs: readonly {
    readonly name: string;
    readonly shape: readonly number[];
    readonly dtype: string;
    readonly quantization?: unknown;
  }[],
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
    const size = shape.reduce((product, side) => product * side, 1) * Float32Array.BYTES_PER_ELEMENT;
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

/** Converts names such as `dense_1/kernel` and `sequential/dense_1/kernel:0`, of which the last two parts matter. */
function ownName(name: string, layers: readonly (string | undefined)[]): string | undefined {
  const [layer, variable] = name
    .replace(/:[0-9]+$/, '')
    .split('/')
    .slice(-2);
  const index = layers.findIndex((one) => one !== undefined && one === layer);
  return index < 0 || variable === undefined ? undefined : `${index}/${variable}`;
}

const invalidModel = (why: string): ModelError =>
  new ModelError(
    `The model of architecture.from cannot be used: ${why}. Save it again, and create a new Model with it.`,
  );
