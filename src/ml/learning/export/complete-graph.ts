import { ModelError } from '../../data/index.ts';
import { answerLayers } from '../model/answer-layers.ts';
import type { ModelDescription } from '../model/description.ts';
import { encodingLayers } from '../model/encoding-layers.ts';
import { graphOf } from '../model/graph.ts';
import { GRAPH_INPUT, type GraphLayer, type Shape } from '../model/graph-layer.ts';
import type { JsonObject } from '../model/layer-json.ts';
import { describe } from '../model/weight-layout.ts';
import { taskOf } from '../task/tasks.ts';
import type { NamedTensor } from '../types.ts';

/** What a model file is written from. */
export interface ExportedModel {
  readonly name: string;
  readonly description: ModelDescription;
  readonly tensors: readonly NamedTensor[];
  /** Stored in the file, such as the CID of the version and the names of the classes. */
  readonly metadata: Readonly<Record<string, string>>;
  /** Release of this program. */
  readonly release: string;
}

/** A layer with the values of its weights, which have their names within the layer, such as `kernel`. */
export interface WeightedLayer extends Pick<GraphLayer, 'name' | 'className' | 'config' | 'inputs' | 'shape' | 'mask'> {
  readonly weights: readonly NamedTensor[];
}

/** The name of the input: rows of unscaled features. */
export const FEATURES = 'features';

/** Checks that these are the tensors of the described model. @throws ModelError that names the first one that is not */
export function checkTensors(description: ModelDescription, tensors: readonly Omit<NamedTensor, 'data'>[]): void {
  const expected = new Map<string, Shape>(
    graphOf(description).layers.flatMap((layer) =>
      layer.weights.map(({ name, shape }) => [`${layer.name}/${name}`, shape]),
    ),
  );
  for (const tensor of tensors) {
    const shape = expected.get(tensor.name);
    if (shape?.join() !== tensor.shape.join()) {
      const needed = shape === undefined ? 'has no such weight' : `needs the shape [${shape.join(', ')}]`;
      throw new ModelError(`It has the tensor ${describe(tensor)}, but the model ${needed}.`);
    }
    expected.delete(tensor.name);
  }
  const [missing] = expected.keys();
  if (missing !== undefined) throw new ModelError(`It lacks the tensor ${missing}.`);
}

/**
 * All layers from unscaled features to the answer of `predict`: class probabilities, or the quantity in the unit of the labels.
 * @throws ModelError
 */
export function completeGraph({ description, tensors }: ExportedModel): readonly WeightedLayer[] {
  checkTensors(description, tensors);
  const values = new Map(tensors.map(({ name, data }) => [name, data]));
  const scaled = inputScaling(description);
  const front = [
    ...scaled,
    ...encodingLayers(description.encoding, description.columns, scaled.at(-1)?.name ?? FEATURES),
  ];
  const renamed = (name: string): string => (name === GRAPH_INPUT ? (front.at(-1)?.name ?? FEATURES) : name);
  const layers = graphOf(description).layers.map((layer) => ({
    ...layer,
    inputs: layer.inputs.map(renamed),
    ...(layer.mask === undefined ? {} : { mask: renamed(layer.mask) }),
    weights: layer.weights.map((one) => ({ ...one, data: values.get(`${layer.name}/${one.name}`) as Float32Array })),
  }));
  const { output } = taskOf(description);
  const last = answerLayers(
    output,
    layers.slice(-1).map(({ name }) => name),
  );
  return [...front, ...layers, ...last.map((layer) => ({ ...layer, shape: [output.units], weights: [] }))];
}

/** Subtracts first and multiplies then. One multiplication and addition would lose digits of columns with a large mean. */
function inputScaling({ columns, scaling }: ModelDescription): readonly WeightedLayer[] {
  const rescaling = (name: string, input: string, config: JsonObject): WeightedLayer => ({
    name,
    className: 'Rescaling',
    config,
    inputs: [input],
    shape: [columns],
    weights: [],
  });
  if (scaling.offset === undefined) {
    return scaling.factor === 1 ? [] : [rescaling('input_scaling', FEATURES, { scale: scaling.factor, offset: 0 })];
  }
  return [
    rescaling('input_centering', FEATURES, { scale: 1, offset: scaling.offset.map((mean) => -mean) }),
    rescaling('input_scaling', 'input_centering', { scale: [...scaling.factor], offset: 0 }),
  ];
}
