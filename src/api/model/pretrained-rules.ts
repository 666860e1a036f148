import { has, immutable, type Rule, type Transition } from '../rules.ts';
import { IS_TRAINED } from './data.ts';
import { fieldsWhere } from './fields.ts';
import type { TaskName } from './metrics.ts';

export const IS_PRETRAINED = '(has(self.architecture) && has(self.architecture.pretrained))';
const HAS_LORA = `(${IS_PRETRAINED} && has(self.architecture.pretrained.lora))`;
export const isTask = (task: TaskName): string => `(has(self.task) && self.task == '${task}')`;

/** A kind of Model, in CEL and in words. */
export interface Circumstance {
  readonly cel: string;
  readonly words: string;
}

const WITH_PRETRAINED: Circumstance = {
  cel: IS_PRETRAINED,
  words: 'with architecture.pretrained',
};
const WITH_GENERATION: Circumstance = {
  cel: isTask('generation'),
  words: 'with task: generation',
};
const WITHOUT_DATA: Circumstance = {
  cel: `(${IS_PRETRAINED} && !has(self.data))`,
  words: 'without data',
};

/** Refuses fields that would have no effect. @param then the end of the message */
export const refuse = (paths: readonly string[], when: Circumstance, then: string): readonly Rule[] =>
  paths.map((path) => ({
    cel: `!${when.cel} || !${has(path)}`,
    says: `${path} cannot be used ${when.words}${then}`,
    at: `.${path}`,
  }));

/** Refuses combinations of task, data and pretrained model that mean nothing. */
export const pretrainedRules: readonly Rule[] = [
  {
    cel: `${IS_TRAINED} || ${IS_PRETRAINED}`,
    says: 'data is required: only a model with architecture.pretrained can be served without training.',
    at: '.data',
  },
  {
    cel: `${IS_PRETRAINED} || !(${isTask('embedding')} || ${isTask('generation')})`,
    says: 'task embedding and task generation need a pretrained model: set architecture.pretrained.',
    at: '.task',
  },
  {
    cel: `!${isTask('embedding')} || !has(self.data)`,
    says: 'data cannot be used with task: embedding, which is not trained: remove it, or set task: classification.',
    at: '.data',
  },
  {
    cel: `!${HAS_LORA} || has(self.data)`,
    says: 'architecture.pretrained.lora needs data to train the adapters on: set data, or remove lora.',
    at: '.data',
  },
  {
    cel: `!${HAS_LORA} || !${has('learning.clip')} || self.learning.clip == 'auto'`,
    says: 'learning.clip cannot be used with architecture.pretrained.lora, which has its own checks of received adapters: remove it.',
    at: '.learning.clip',
  },
  {
    cel: `!${isTask('generation')} || !has(self.data) || ${HAS_LORA}`,
    says: 'task: generation is trained with adapters only: set architecture.pretrained.lora to {rank: 8}, or remove data.',
    at: '.architecture',
  },
  {
    cel: `!has(self.data) || !has(self.data.text) || ${IS_PRETRAINED}`,
    says: 'data.text needs a model that reads text: set architecture.pretrained.hub to sentence-transformers/all-MiniLM-L6-v2, for example.',
    at: '.data.text',
  },
  ...refuse(['data.users'], WITH_PRETRAINED, ': remove it, and give validators their rows with data.partition: own.'),
  ...refuse(
    ['data.scale', 'data.shape', 'data.categories'],
    WITH_PRETRAINED,
    ', which prepares its input itself: remove it.',
  ),
  ...refuse(['data.words'], WITH_PRETRAINED, ', which reads the text of data.text alone: remove one of them.'),
  ...refuse(['data.ignore'], WITH_PRETRAINED, ', which reads only the columns of data.text: remove it.'),
  ...refuse(['data.source.builtin'], WITH_PRETRAINED, ', which reads texts or images: use another source.'),
  {
    cel: `!${IS_PRETRAINED} || !${has('data.format')} || (self.data.format != 'npz' && self.data.format != 'idx')`,
    says: 'data.format npz and idx cannot be used with architecture.pretrained: use a table with texts, or PNG, JPEG or WebP files.',
    at: '.data.format',
  },
  ...refuse(
    ['data.label', 'data.labels', 'data.classes', 'data.classLabels', 'learning.classWeights'],
    WITH_GENERATION,
    ', which has no labels: remove it.',
  ),
  ...refuse(['data.missing', 'data.missingValues'], WITH_GENERATION, ', which takes texts as they are: remove it.'),
  {
    cel: `!${isTask('generation')} || !${has('data.partition')} || self.data.partition != 'byLabel'`,
    says: 'data.partition byLabel cannot be used with task: generation, which has no labels: set it to iid or own.',
    at: '.data.partition',
  },
  ...refuse(
    [
      'learning.target',
      'learning.earlyStopping',
      'learning.classWeights',
      'learning.resumeFrom',
      'architecture.from',
      'backup',
    ],
    WITHOUT_DATA,
    ', since nothing is trained: remove it.',
  ),
  {
    cel: `!${WITHOUT_DATA.cel} || !${has('serving.version')} || self.serving.version == 'best' || self.serving.version == 'latest'`,
    says: 'serving.version cannot name a version without data, since there is only the pretrained model: remove it.',
    at: '.serving.version',
  },
];

const WAS_PRETRAINED = has('architecture.pretrained', 'oldSelf');

const wholeArchitecture = immutable(
  'architecture',
  'Weights fit one architecture only: create a new Model for another one.',
);
/** The other fields of `pretrained` only say how to get the files. */
const FIXED = fieldsWhere(
  ({ path, parent, views }) =>
    path === 'architecture.from' || (parent === 'architecture.pretrained' && views.includes('training')),
).map(({ path }) => immutable(path, ''));

/** Without any field, a table gets preset tabular. One that is too wide for it, or was stored with the other, can still say so. */
const NAMES_MLP =
  `${has('architecture.preset')} && self.architecture.preset == 'mlp' && ` +
  ['preset', 'layers', 'keras', 'from', 'pretrained']
    .map((name) => `!${has(`architecture.${name}`, 'oldSelf')}`)
    .join(' && ');

/** Rules about changes of the architecture, and of whether a pretrained model is trained. */
export const architectureTransitions: readonly Transition[] = [
  {
    ...wholeArchitecture,
    cel: `${IS_PRETRAINED} && ${WAS_PRETRAINED} ? (${FIXED.map(({ cel }) => cel).join(' && ')}) : ((${wholeArchitecture.cel}) || (${NAMES_MLP}))`,
  },
  {
    cel: `!${IS_PRETRAINED} || !${WAS_PRETRAINED} || has(self.data) == has(oldSelf.data)`,
    says: 'data cannot be added or removed later. Create a new Model: it shares the stored files of the pretrained model.',
    at: '.data',
  },
];
