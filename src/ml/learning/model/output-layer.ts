import { ModelError } from '../../data/index.ts';
import type { TaskOutput } from '../task/task-output.ts';
import { cannotBuild, type GraphLayer, type Objections } from './graph-layer.ts';

/** Activations that give probabilities. The loss applies them itself, which is more accurate. */
const PROBABILITIES = ['softmax', 'sigmoid'];

/**
 * Removes the final activation. One unit for two classes is the logit z of the second class. It becomes [0, z], whose softmax is
 * [1 - sigmoid(z), sigmoid(z)], so that all that follows has one output for each class.
 * @throws ModelError if the last layer does not fit the task
 */
export function withLogits(given: readonly GraphLayer[], output: TaskOutput, objections: Objections): GraphLayer[] {
  const shape = given.at(-1)?.shape ?? [];
  const isBinary = output.activation === 'softmax' && output.units === 2 && shape.length === 1 && shape[0] === 1;
  const layers = withoutActivation(given, isBinary ? 'sigmoid' : output.activation, output);
  const last = layers.at(-1);
  if (last === undefined) {
    throw new ModelError(`The architecture has only a ${output.activation}. Add a Dense layer before it.`);
  }
  if (!isBinary && (shape.length !== 1 || shape[0] !== output.units)) {
    throw new ModelError(
      `The output of the last layer has shape [${shape.join(', ')}], but it must be ${output.description}. ` +
        `End the layers with {class_name: Dense, config: {units: ${output.units}, activation: ${output.activation}}}.`,
    );
  }
  const activated = lastActivated(layers, last);
  if (output.activation === 'softmax' && PROBABILITIES.includes(String(activated?.config.activation))) {
    objections.raise(
      `${activated?.label} gives probabilities, to which softmax is applied again`,
      'Move its activation into an Activation layer at the end.',
      'The Model learns slowly for that reason.',
    );
  }
  return isBinary ? [...layers, ...twoLogits(last)] : layers;
}

function withoutActivation(layers: readonly GraphLayer[], activation: string, { purpose }: TaskOutput): GraphLayer[] {
  const last = layers.at(-1);
  const found = last?.config.activation;
  const isRemoved = found === activation && (last?.className === 'Dense' || last?.className === 'Activation');
  if (last?.className === 'Dense' && found !== activation && found !== 'linear') {
    throw new ModelError(
      `The last layer has activation ${String(found)}, but models must ${purpose}. Set it to ${activation}.`,
    );
  }
  if (!isRemoved || found === 'linear') return [...layers];
  if (last.config.activity_regularizer !== null) {
    throw cannotBuild(`activity_regularizer of ${last.label} is not supported for the ${activation} of the output`);
  }
  const linear = { ...last, config: { ...last.config, activation: 'linear' } };
  return [...layers.slice(0, -1), ...(last.className === 'Dense' ? [linear] : [])];
}

/** The layer with an activation that is nearest to the output. */
function lastActivated(layers: readonly GraphLayer[], layer: GraphLayer | undefined): GraphLayer | undefined {
  if (layer === undefined || layer.inputs.length > 1) return undefined;
  if (layer.config.activation !== undefined) return layer;
  return lastActivated(
    layers,
    layers.find(({ name }) => name === layer.inputs[0]),
  );
}

function twoLogits({ name, label }: GraphLayer): GraphLayer[] {
  const common = { trainable: true, activity_regularizer: null };
  const zero = { name: 'zero_logit', className: 'Rescaling', config: { ...common, scale: 0, offset: 0 } };
  const both = { name: 'logits', className: 'Concatenate', config: { ...common, axis: -1 } };
  return [
    { ...zero, inputs: [name], shape: [1], weights: [], label },
    { ...both, inputs: [zero.name, name], shape: [2], weights: [], label },
  ];
}
