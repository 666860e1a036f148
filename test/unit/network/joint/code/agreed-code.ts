import { agreedSpecOf } from '../../../../../src/network/joint/index.ts';

export const CODE = { rounds: 7, tensors: { shapes: { 'layer.weight': [2, 3], 'layer.bias': [3] } } };
export const AGREED = agreedSpecOf({ code: CODE, learning: { strategy: 'gossip' } }).spec;

/** Each field of `code` that an owner sets for itself. */
export const LOCAL = {
  runtime: 'torch',
  upload: { cid: `bafyrei${'a'.repeat(52)}`, file: 'app' },
  image: 'acme/torch:3',
  command: ['python', 'train.py'],
  config: { rate: '0.1' },
  nodeConfig: [{ node: 'flock-0', config: { rows: 'north.csv' } }],
  timeoutSeconds: 60,
  loss: 'val_loss',
  ignoreStrategy: true,
};
