/** Which features of a Model combine. Rules of the CRD, checks at run time and docs/reference/features.md follow from this file. */
import { fieldAt, has, type Rule } from '../rules.ts';

interface Feature {
  readonly title: string;
  /** The field that switches it on. Absent if it depends on where the spec is used. */
  readonly path?: string;
  /** Default: any. */
  readonly value?: string | boolean;
}

const features = {
  privacy: { title: 'privacy', path: 'learning.privacy' },
  audits: { title: 'audits', path: 'learning.audit' },
  lora: { title: 'LoRA', path: 'architecture.pretrained.lora' },
  adapter: { title: 'existing adapter', path: 'architecture.pretrained.adapter' },
  template: { title: 'own chat template', path: 'architecture.pretrained.chatTemplate' },
  restore: { title: 'restore', path: 'architecture.from' },
  pipeline: { title: 'pipeline', path: 'pipeline' },
  quantization: { title: 'quantization', path: 'architecture.pretrained.quantize' },
  compression: { title: 'compression', path: 'learning.compression' },
  receipts: { title: 'receipts', path: 'serving.receipts', value: 'always' },
  pace: { title: 'adaptive pace', path: 'learning.pace', value: 'adaptive' },
  commonRounds: { title: 'common rounds', path: 'learning.commonRounds' },
  trainers: { title: 'selected trainers', path: 'learning.validatorSelector' },
  workers: { title: 'workers', path: 'learning.workers' },
  resume: { title: 'resumeFrom', path: 'learning.resumeFrom' },
  code: { title: 'own code', path: 'code' },
  agreement: { title: 'joint network' },
  job: { title: 'job' },
};
export type FeatureName = keyof typeof features;
export const FEATURES: Readonly<Record<FeatureName, Feature>> = features;

interface Pair {
  /** An error is attached to the field of the first. */
  readonly of: readonly [FeatureName, FeatureName];
  /** limited: the spec is accepted, but a part of one feature is not available. */
  readonly is: 'refused' | 'limited';
  readonly says: string;
  /** The answer to a client that asks for the first feature. It follows the name of the Model. */
  readonly onRequest?: string;
}

const GOSSIP_ONLY = 'The strategy must be gossip, so topK and rank cannot be used.';
const LOCAL = 'Each owner sets serving.receipts in its own Model.';

/** All other pairs are supported. A condition on a third field is a rule beside that field. */
export const PAIRS: readonly Pair[] = [
  {
    of: ['privacy', 'pipeline'],
    is: 'refused',
    says: 'learning.privacy cannot be used with pipeline, whose stages see the activations of single rows: remove one of them.',
  },
  {
    of: ['audits', 'pipeline'],
    is: 'refused',
    says: 'learning.audit cannot be used with pipeline, since no validator can repeat a step alone: remove one of them.',
  },
  {
    of: ['receipts', 'pipeline'],
    is: 'refused',
    says: 'serving.receipts cannot be always with pipeline, since no validator computes a whole answer: remove one of them.',
    onRequest: 'has a pipeline, in which no validator computes a whole answer. It gives no receipts.',
  },
  {
    of: ['receipts', 'quantization'],
    is: 'refused',
    says: 'serving.receipts always cannot be used with architecture.pretrained.quantize, which has no exact arithmetic: remove one of them.',
    onRequest:
      'is quantized, which has no exact arithmetic and gives no receipts. Create a Model without architecture.pretrained.quantize.',
  },
  {
    of: ['receipts', 'adapter'],
    is: 'refused',
    says: 'serving.receipts always cannot be used with architecture.pretrained.adapter, which no receipt names: remove one of them.',
    onRequest: 'has an existing adapter, which no receipt names. Merge it into the base, and serve the result.',
  },
  {
    of: ['receipts', 'template'],
    is: 'refused',
    says: 'serving.receipts always cannot be used with architecture.pretrained.chatTemplate, which no receipt names: remove one of them.',
    onRequest: 'has its own chat template, which no receipt names. Save it with the base, and serve the result.',
  },
  {
    of: ['adapter', 'restore'],
    is: 'refused',
    says: 'architecture.pretrained.adapter cannot be used with architecture.from, since a saved version contains the adapter that it started from: remove adapter.',
  },
  {
    of: ['adapter', 'agreement'],
    is: 'refused',
    says: 'architecture.pretrained.adapter cannot be used in a joint network: merge it into the base, and name the result.',
  },
  {
    of: ['adapter', 'job'],
    is: 'refused',
    says: 'architecture.pretrained.adapter cannot be used in a job: merge it into the base, and name the result.',
  },
  {
    of: ['pipeline', 'agreement'],
    is: 'refused',
    says: 'pipeline cannot be used in a joint network: remove it, since other owners would see the activations of your rows.',
  },
  {
    of: ['pipeline', 'job'],
    is: 'refused',
    says: 'pipeline cannot be used in a job: remove it, since other owners would see the activations of your rows.',
  },
  {
    of: ['privacy', 'job'],
    is: 'refused',
    says: 'learning.privacy cannot be used in a job, which has no private rows: remove it.',
  },
  {
    of: ['pace', 'privacy'],
    is: 'refused',
    says: 'learning.pace cannot be adaptive with learning.privacy, since the pace would reveal the number of rows: remove it.',
  },
  {
    of: ['pace', 'job'],
    is: 'refused',
    says: 'learning.pace cannot be adaptive in a job, whose budget sets the pace: remove it.',
  },
  {
    of: ['commonRounds', 'audits'],
    is: 'refused',
    says: 'learning.commonRounds cannot be used with learning.audit, which checks the updates of gossip: remove one of them.',
  },
  {
    of: ['commonRounds', 'workers'],
    is: 'refused',
    says: 'learning.commonRounds cannot be used with learning.workers, whose host has rounds of its own: remove one of them.',
  },
  {
    of: ['commonRounds', 'pipeline'],
    is: 'refused',
    says: 'learning.commonRounds cannot be used with pipeline, since each member must train the whole model: remove one of them.',
  },
  {
    of: ['commonRounds', 'job'],
    is: 'refused',
    says: 'learning.commonRounds cannot be used in a job, whose budget sets the pace: remove it.',
  },
  {
    of: ['trainers', 'audits'],
    is: 'refused',
    says: 'learning.validatorSelector cannot be used with learning.audit, in which all validators check each other: remove one of them.',
  },
  {
    of: ['trainers', 'pipeline'],
    is: 'refused',
    says: 'learning.validatorSelector cannot be used with pipeline, whose stages train on the holders of its shards: remove one of them.',
  },
  {
    of: ['trainers', 'agreement'],
    is: 'refused',
    says: 'learning.validatorSelector cannot be used in a joint network, whose seats vote on all models: remove it.',
  },
  {
    of: ['trainers', 'job'],
    is: 'refused',
    says: 'learning.validatorSelector cannot be used in a job, whose validators the chain names: remove it.',
  },
  {
    of: ['workers', 'privacy'],
    is: 'refused',
    says: 'learning.workers cannot be used with learning.privacy, since workers see the rows: remove one of them.',
  },
  {
    of: ['workers', 'audits'],
    is: 'refused',
    says: 'learning.workers cannot be used with learning.audit, since workers do not compute exactly: remove one of them.',
  },
  {
    of: ['workers', 'pipeline'],
    is: 'refused',
    says: 'learning.workers cannot be used with pipeline, since a worker needs the whole model: remove one of them.',
  },
  {
    of: ['workers', 'job'],
    is: 'refused',
    says: 'learning.workers cannot be used in a job, whose validators are paid for their own work: remove it.',
  },
  {
    of: ['restore', 'privacy'],
    is: 'limited',
    says: 'The Model trains a further run. What the saved version has spent counts only if the ledger of this namespace has it.',
  },
  {
    of: ['restore', 'quantization'],
    is: 'limited',
    says: 'quantize and lora.quantizedBase must be those of the saved version.',
  },
  {
    of: ['resume', 'privacy'],
    is: 'refused',
    says: 'learning.resumeFrom cannot be used with learning.privacy, whose spent steps cannot be taken again: remove learning.resumeFrom.',
  },
  {
    of: ['resume', 'audits'],
    is: 'refused',
    says: 'learning.resumeFrom cannot be used with learning.audit, which accounts for each step: remove one of them.',
  },
  {
    of: ['resume', 'agreement'],
    is: 'refused',
    says: 'learning.resumeFrom cannot be used in a joint network, whose other owners need not have the version: use architecture.from.',
  },
  {
    of: ['resume', 'job'],
    is: 'refused',
    says: 'learning.resumeFrom cannot be used in a job, which has no earlier versions: use architecture.from.',
  },
  {
    of: ['privacy', 'code'],
    is: 'limited',
    says: 'It needs a PyTorch loop with murmuration.private. The code declares the epsilon, since validators cannot check its noise.',
  },
  {
    of: ['audits', 'code'],
    is: 'refused',
    says: 'learning.audit cannot be used with code, whose steps validators cannot repeat: remove it.',
  },
  {
    of: ['workers', 'code'],
    is: 'refused',
    says: 'learning.workers cannot be used with code, since workers run no code of users: remove it.',
  },
  {
    of: ['receipts', 'code'],
    is: 'refused',
    says: 'serving.receipts cannot be always with code, whose answers validators cannot repeat: remove it.',
    onRequest: 'is computed by its own code, whose answers validators cannot repeat. Ask without a receipt.',
  },
  {
    of: ['pipeline', 'code'],
    is: 'refused',
    says: 'pipeline cannot be used with code, which has its own model: remove it.',
  },
  {
    of: ['restore', 'code'],
    is: 'limited',
    says: 'It must name the manifest.cbor of a version that code has trained, with the same tensors. All rounds are trained from its weights.',
  },
  {
    of: ['lora', 'code'],
    is: 'refused',
    says: 'architecture.pretrained.lora cannot be used with code: remove it, and add the adapters in the code.',
  },
  {
    of: ['template', 'code'],
    is: 'refused',
    says: 'architecture.pretrained.chatTemplate cannot be used with code, which has its own tokenizer: remove it.',
  },
  {
    of: ['adapter', 'code'],
    is: 'refused',
    says: 'architecture.pretrained.adapter cannot be used with code: remove it, and load the adapter in the code.',
  },
  {
    of: ['quantization', 'code'],
    is: 'refused',
    says: 'architecture.pretrained.quantize cannot be used with code: remove it, and quantize the base in the code.',
  },
  {
    of: ['code', 'agreement'],
    is: 'limited',
    says: 'Owners agree on code.tensors and code.rounds. Each sets the runtime and the code in its own Model.',
  },
  {
    of: ['code', 'job'],
    is: 'refused',
    says: 'code cannot be used in a job, whose steps must be repeatable: remove it.',
  },
  { of: ['workers', 'agreement'], is: 'limited', says: 'Workers must be Invited.' },
  { of: ['workers', 'trainers'], is: 'limited', says: 'Workers must be Invited.' },
  { of: ['audits', 'privacy'], is: 'limited', says: 'Nothing is audited, since no other validator has the rows.' },
  { of: ['pace', 'audits'], is: 'limited', says: 'The pace stays fixed, since auditors need a known rate of updates.' },
  {
    of: ['audits', 'quantization'],
    is: 'limited',
    says: 'LoRA in float32 is audited. A head is not, and lora.quantizedBase is refused.',
  },
  {
    of: ['quantization', 'job'],
    is: 'limited',
    says: 'A head and lora.quantizedBase are not audited, so such a job must pay by gain.',
  },
  { of: ['lora', 'quantization'], is: 'limited', says: 'Training uses float32, unless lora.quantizedBase is set.' },
  { of: ['adapter', 'pipeline'], is: 'limited', says: 'The task must be generation.' },
  { of: ['lora', 'pipeline'], is: 'limited', says: 'The task must be generation.' },
  { of: ['compression', 'privacy'], is: 'limited', says: GOSSIP_ONLY },
  {
    of: ['compression', 'commonRounds'],
    is: 'limited',
    says: 'Only bits can be set, and not with a secure sum. The default is 32.',
  },
  { of: ['compression', 'workers'], is: 'limited', says: GOSSIP_ONLY },
  { of: ['compression', 'code'], is: 'limited', says: 'Only bits can be set, since each round merges all weights.' },
  { of: ['compression', 'agreement'], is: 'limited', says: GOSSIP_ONLY },
  { of: ['compression', 'job'], is: 'limited', says: GOSSIP_ONLY },
  { of: ['receipts', 'agreement'], is: 'limited', says: LOCAL },
  { of: ['receipts', 'job'], is: 'limited', says: LOCAL },
];

const REFUSED = PAIRS.filter(({ is }) => is === 'refused');

function isUsed(name: FeatureName, spec: object): boolean {
  const { path, value } = FEATURES[name];
  const given = path === undefined ? undefined : fieldAt(spec, path);
  return given !== undefined && (value === undefined || given === value);
}

/** Why a feature cannot be used with those of a spec. */
export const conflictsOf = (feature: FeatureName, spec: object): readonly Pair[] =>
  REFUSED.filter(({ of }) => of.includes(feature) && of.some((other) => other !== feature && isUsed(other, spec)));

const literal = (value: string | boolean): string => (typeof value === 'string' ? `'${value}'` : String(value));

/** The refusals that follow from the spec alone. */
export const featureRules: readonly Rule[] = REFUSED.flatMap(({ of, says }) => {
  const tests = of.map((name) => {
    const { path, value } = FEATURES[name];
    return path && (value === undefined ? has(path) : `${has(path)} && self.${path} == ${literal(value)}`);
  });
  if (tests.includes(undefined)) return [];
  return { cel: `!(${tests.join(' && ')})`, says, at: `.${FEATURES[of[0]].path}` };
});
