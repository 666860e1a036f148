import type { SpecChanges } from './machine.ts';

const DROPOUT = [
  { class_name: 'Dense', config: { units: 8, activation: 'tanh' } },
  { class_name: 'Dropout', config: { rate: 0.25 } },
  { class_name: 'BatchNormalization', config: {} },
  { class_name: 'Dense', config: { units: 3, activation: 'softmax' } },
];
const ADAM = { name: 'adam', learningRate: '0.01' };

/** All strategies, optimizers, runtimes and kinds of frames. */
export const SPECS: Readonly<Record<string, SpecChanges>> = {
  'momentum and int8': {},
  'Adam and parts': { learning: { optimizer: ADAM, compression: { partitions: 3 } } },
  'plain SGD and float32': { learning: { optimizer: { momentum: '0', decaySteps: 100 }, compression: { bits: 32 } } },
  'parts by label': { data: { partition: 'byLabel' } },
  regression: { task: 'regression' },
  'dropout in TensorFlow.js': { architecture: { layers: DROPOUT }, learning: { optimizer: ADAM } },
  outer: { learning: { strategy: 'outer' } },
  federated: { learning: { strategy: 'federated' } },
  grouped: { learning: { strategy: 'grouped' } },
};
