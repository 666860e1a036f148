import type { TaskOutput } from '../task/task-output.ts';
import type { GraphLayer } from './graph-layer.ts';

type AnswerLayer = Pick<GraphLayer, 'name' | 'className' | 'config' | 'inputs'>;

/**
 * The last layers of an exported model, which turn its outputs into the answer of `predict`.
 * @param inputs the layer that gives the outputs
 */
export function answerLayers({ activation, scaling }: TaskOutput, inputs: readonly string[]): readonly AnswerLayer[] {
  if (scaling === undefined)
    return [{ name: 'probabilities', className: 'Activation', config: { activation }, inputs }];
  const rescaling = { className: 'Rescaling', config: { scale: 1 / scaling.factor, offset: scaling.offset }, inputs };
  if (scaling.nonNegative !== true) return [{ ...rescaling, name: 'prediction' }];
  return [
    { ...rescaling, name: 'quantity' },
    { name: 'prediction', className: 'Activation', config: { activation: 'relu' }, inputs: ['quantity'] },
  ];
}
