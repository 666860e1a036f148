import type { LayersModel, SymbolicTensor } from '@tensorflow/tfjs-layers';
import type { Architecture } from '../../../../api/index.ts';
import { errorMessage } from '../../../../lib/base/index.ts';
import { ModelError } from '../../../data/index.ts';
import { graphFor } from '../../model/graph.ts';
import { GRAPH_INPUT, type Graph, type GraphLayer } from '../../model/graph-layer.ts';
import { inputsOf, type RecordShape } from '../../model/input-shape.ts';
import { weightOption } from '../../model/weight-options.ts';
import type { Task } from '../../task/task.ts';
import { mayBeDense } from '../simd/layers.ts';
import { type Backend, outsideWasm } from './backend.ts';
import { computedLayer, createLayer, type Layer } from './create-layer.ts';
import { DropoutMasks } from './dropout-masks.ts';
import type { Forward } from './forward-pass.ts';
import { InitialWeights } from './initial-weights.ts';
import { withActivityPenalty } from './regularization.ts';

/** A model of TensorFlow.js, and the graph that it computes. Its layers and weights are in the order of the graph. */
export type BuiltModel = LayersModel & { readonly graph: Graph; readonly masks: DropoutMasks } & Pick<
    RecordShape,
    'encoding'
  >;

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
): Promise<BuiltModel> {
  const graph = graphFor(architecture, record, output);
  const build = async () => modelOf(backend, graph, record, seed);
  // TensorFlow.js does not train a model of dense layers, so its memory must not reserve space for the weights.
  return mayBeDense(graph) ? outsideWasm(backend, build) : build();
}

function modelOf(backend: Backend, graph: Graph, record: RecordShape, seed: number): BuiltModel {
  const columns = inputsOf(record);
  const initial = new InitialWeights(backend.core, seed);
  const masks = new DropoutMasks(backend);
  const input = backend.layers.input({ shape: [columns], name: GRAPH_INPUT });
  const outputs = new Map([[GRAPH_INPUT, input]]);
  const created: Layer[] = [];
  let model: LayersModel | undefined;
  let output = input;
  try {
    for (const layer of graph.layers) {
      const names = layer.mask === undefined ? layer.inputs : [...layer.inputs, layer.mask];
      let inputs = names.map((name) => outputs.get(name) as SymbolicTensor);
      for (const part of [createLayer(backend, layer, initial, masks), ...activityLayer(backend, layer, masks)]) {
        output = part.apply(inputs) as SymbolicTensor;
        created.push(part);
        inputs = [output];
      }
      outputs.set(layer.name, output);
    }
    model = backend.layers.model({ inputs: input, outputs: output });
    // The library sorts them by their distance from the output.
    model.layers = [input.sourceLayer, ...created];
    tryOnce(backend, model, columns);
    return Object.assign(model, { graph, masks, encoding: record.encoding });
  } catch (error) {
    for (const one of model === undefined ? created : [model]) one.dispose();
    const why = errorMessage(error).replace(/(?<![.\s])[.\s]*$/, '.');
    throw new ModelError(`The architecture cannot be built: ${why} Fix the layers.`, { cause: error });
  }
}

/** The layer that applies the activity regularizer of another one, if that has one. */
function activityLayer(backend: Backend, layer: GraphLayer, masks: DropoutMasks): readonly Layer[] {
  const regularizer = weightOption(layer.config, 'activity', 'regularizer');
  if (regularizer === undefined) return [];
  const forward: Forward = (x, { core, isTraining }) => (isTraining ? withActivityPenalty(core, x, regularizer) : x);
  const own = { name: `${layer.name}_activity`, className: 'ActivityRegularization', weights: [] };
  return [computedLayer(backend, { ...layer, ...own }, forward, masks)];
}

/** Runs the model once, because some layers detect wrong sizes only when they get data. */
function tryOnce({ core }: Backend, model: LayersModel, columns: number): void {
  core.tidy(() => {
    model.apply(core.zeros([1, columns]), { training: false });
  });
}
