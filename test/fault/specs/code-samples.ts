import type { Sample } from './samples.ts';

const upload = { cid: `bafyrei${'a'.repeat(52)}`, file: 'app' };
const runtime = { name: 'torch', image: 'acme/torch:2' };

/** A Model with code, whatever it was before. */
const withCode = {
  code: { runtime: runtime.name },
  data: undefined,
  task: undefined,
  architecture: undefined,
  learning: undefined,
  serving: undefined,
};
const withUpload = { ...withCode, 'code.upload': upload };
const withTensors = { ...withCode, 'code.rounds': 5, 'code.tensors': { shapes: { w: [2] } } };
const withNodeConfig = { ...withCode, 'code.nodeConfig': [{ config: { rows: 'a.csv' } }] };
const withBest = { ...withCode, learning: { commonRounds: {} }, 'code.best': { mode: 'max', metric: 'dice' } };
const withRuntime = { runtimes: [runtime] };

const name: Sample = { valid: ['flower'], nonsense: ['Torch', 'a b'] };
const image: Sample = { valid: ['acme/torch:3'], nonsense: ['a b', '-x'] };
const command: Sample = { valid: [['python', 'train.py']], nonsense: [[], ['']] };

const CODE: Readonly<Record<string, Sample>> = {
  'Model.code.runtime': { ...name, alongside: withCode },
  'Model.code.upload.cid': { valid: [`bafyrei${'e'.repeat(52)}`], nonsense: ['', 'app'], alongside: withUpload },
  'Model.code.upload.file': { valid: ['train.py'], nonsense: [''], alongside: withUpload },
  'Model.code.image': { ...image, alongside: withCode },
  'Model.code.command': { ...command, alongside: withCode },
  'Model.code.config': { valid: [{ 'step-size': '0.1' }], nonsense: [{ a: 'x'.repeat(1025) }], alongside: withCode },
  'Model.code.nodeConfig': { valid: [[{ config: { a: '1' } }]], nonsense: [[{}]], alongside: withCode },
  'Model.code.nodeConfig.0.node': { valid: ['flock-0'], nonsense: [''], alongside: withNodeConfig },
  'Model.code.nodeConfig.0.config': {
    valid: [{ a: '1' }],
    nonsense: [{ a: 'x'.repeat(1025) }],
    alongside: withNodeConfig,
  },
  'Model.code.best.mode': { valid: ['min'], nonsense: ['last'], alongside: withBest },
  'Model.code.best.metric': { valid: ['val_auc'], nonsense: [''], alongside: withBest },
  'Model.code.tensors.method': { valid: ['a'.repeat(64)], nonsense: ['', 'abc'], alongside: withTensors },
  'Model.code.rounds': { valid: [20], alongside: withCode },
  'Model.code.timeoutSeconds': { valid: [60], alongside: withCode },
  'Model.code.loss': { valid: ['val_loss'], nonsense: [''], alongside: withCode },
  'Model.code.ignoreStrategy': { valid: [true], alongside: withCode },
  'Model.code.tensors.shapes': { valid: [{ 'a.weight': [2, 3] }], nonsense: [{ a: [-1] }], alongside: withTensors },
  'Model.code.tensors.frozen': { valid: ['a'.repeat(64)], nonsense: ['', 'abc'], alongside: withTensors },
  'Model.code.imageDigest': { valid: [`sha256:${'a'.repeat(64)}`], nonsense: ['a'.repeat(64)], alongside: withCode },
  'ValidatorNode.runtimes': { valid: [[runtime], []], nonsense: [[{}], [runtime, runtime]] },
  'ValidatorNode.runtimes.0.name': { ...name, alongside: withRuntime },
  'ValidatorNode.runtimes.0.image': { ...image, alongside: withRuntime },
  'ValidatorNode.runtimes.0.command': { ...command, alongside: withRuntime },
  'ValidatorNode.runtimes.0.queue': { ...name, alongside: withRuntime },
  'ValidatorNode.runtimes.0.allowCode': { valid: [true], alongside: withRuntime },
  'ValidatorNode.runtimes.0.resources.gpu.count': { valid: [2], alongside: withRuntime },
  'ValidatorNode.runtimes.0.serving.resources.gpu.count': { valid: [2], alongside: withRuntime },
};

/** The resources and the pod template of a runtime, also those for serving, take the values of the validator's. */
export function withCodeSamples(samples: Readonly<Record<string, Sample>>): Readonly<Record<string, Sample>> {
  const shared = Object.entries(samples)
    .filter(([path]) => /^ValidatorNode\.(resources|podTemplate)\./.test(path))
    .flatMap((entry) => ['runtimes.0', 'runtimes.0.serving'].map((place) => [place, ...entry] as const))
    .map(([place, path, sample]) => {
      const beside = Object.entries(sample.alongside ?? {}).map(([field, value]) => [`${place}.${field}`, value]);
      const alongside = { ...withRuntime, ...Object.fromEntries(beside) };
      return [path.replace('.', `.${place}.`), { ...sample, alongside }];
    });
  return { ...samples, ...Object.fromEntries(shared), ...CODE };
}
