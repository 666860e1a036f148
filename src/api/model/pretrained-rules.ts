import { has, immutable, pick, type Rule, type Transition } from '../rules.ts';
import type { Architecture } from './architecture.ts';
import type { ModelData } from './data.ts';
import { fieldsWhere } from './fields.ts';
import type { Learning } from './learning.ts';
import type { TaskName } from './metrics.ts';

/** The fields of a Model's spec that must fit `architecture.pretrained`. */
export interface PretrainedFields {
  readonly task?: TaskName | undefined;
  readonly architecture: Architecture;
  readonly data?: ModelData | undefined;
  readonly learning: Learning;
  readonly serving?: { readonly version?: string | undefined } | undefined;
}

export const IS_PRETRAINED = '(has(self.architecture) && has(self.architecture.pretrained))';
const HAS_LORA = `(${IS_PRETRAINED} && has(self.architecture.pretrained.lora))`;
export const isTask = (task: TaskName): string => `(has(self.task) && self.task == '${task}')`;

/** A kind of Model, in CEL, in TypeScript and in words. */
export interface Circumstance {
  readonly cel: string;
  readonly applies: (spec: PretrainedFields) => boolean;
  readonly words: string;
}

const WITH_PRETRAINED: Circumstance = {
  cel: IS_PRETRAINED,
  applies: ({ architecture }) => architecture.pretrained !== undefined,
  words: 'with architecture.pretrained',
};
const WITH_GENERATION: Circumstance = {
  cel: isTask('generation'),
  applies: ({ task }) => task === 'generation',
  words: 'with task: generation',
};
const WITHOUT_DATA: Circumstance = {
  cel: `(${IS_PRETRAINED} && !has(self.data))`,
  applies: (spec) => WITH_PRETRAINED.applies(spec) && spec.data === undefined,
  words: 'without data',
};

/** Refuses fields that would have no effect. @param then the end of the message */
export const refuse = (paths: readonly string[], when: Circumstance, then: string): readonly Rule<PretrainedFields>[] =>
  paths.map((path) => ({
    cel: `!${when.cel} || !${has(path)}`,
    says: `${path} cannot be used ${when.words}${then}`,
    at: `.${path}`,
    holds: (spec) => !when.applies(spec) || pick(spec, path.split('.')) === undefined,
  }));

/** Refuses combinations of task, data and pretrained model that mean nothing. */
export const pretrainedRules: readonly Rule<PretrainedFields>[] = [
  {
    cel: `has(self.data) || ${IS_PRETRAINED}`,
    says: 'data is required: only a model with architecture.pretrained can be served without training.',
    at: '.data',
    holds: ({ data, architecture }) => data !== undefined || architecture.pretrained !== undefined,
  },
  {
    cel: `${IS_PRETRAINED} || !(${isTask('embedding')} || ${isTask('generation')})`,
    says: 'task embedding and task generation need a pretrained model: set architecture.pretrained.',
    at: '.task',
    holds: ({ task, architecture }) =>
      architecture.pretrained !== undefined || (task !== 'embedding' && task !== 'generation'),
  },
  {
    cel: `!${isTask('embedding')} || !has(self.data)`,
    says: 'data cannot be used with task: embedding, which is not trained: remove it, or set task: classification.',
    at: '.data',
    holds: ({ task, data }) => task !== 'embedding' || data === undefined,
  },
  {
    cel: `!${HAS_LORA} || has(self.data)`,
    says: 'architecture.pretrained.lora needs data to train the adapters on: set data, or remove lora.',
    at: '.data',
    holds: ({ data, architecture }) => architecture.pretrained?.lora === undefined || data !== undefined,
  },
  {
    cel: `!${HAS_LORA} || !${has('learning.clip')} || self.learning.clip == 'auto'`,
    says: 'learning.clip cannot be used with architecture.pretrained.lora, which has its own checks of received adapters: remove it.',
    at: '.learning.clip',
    holds: ({ learning, architecture }) => architecture.pretrained?.lora === undefined || learning.clip === 'auto',
  },
  {
    cel: `!${isTask('generation')} || !has(self.data) || ${HAS_LORA}`,
    says: 'task: generation is trained with adapters only: set architecture.pretrained.lora to {rank: 8}, or remove data.',
    at: '.architecture',
    holds: ({ task, data, architecture }) =>
      task !== 'generation' || data === undefined || architecture.pretrained?.lora !== undefined,
  },
  {
    cel: `!has(self.data) || !has(self.data.text) || ${IS_PRETRAINED}`,
    says: 'data.text needs a model that reads text: set architecture.pretrained.hub to sentence-transformers/all-MiniLM-L6-v2, for example.',
    at: '.data.text',
    holds: ({ data, architecture }) => data?.text === undefined || architecture.pretrained !== undefined,
  },
  ...refuse(['data.users'], WITH_PRETRAINED, ': remove it, and give validators their rows with data.partition: own.'),
  ...refuse(
    ['data.scale', 'data.shape', 'data.categories'],
    WITH_PRETRAINED,
    ', which prepares its input itself: remove it.',
  ),
  ...refuse(['data.ignore'], WITH_PRETRAINED, ', which reads only the columns of data.text: remove it.'),
  ...refuse(['data.source.builtin'], WITH_PRETRAINED, ', which reads texts or images: use another source.'),
  {
    cel: `!${IS_PRETRAINED} || !${has('data.format')} || (self.data.format != 'npz' && self.data.format != 'idx')`,
    says: 'data.format npz and idx cannot be used with architecture.pretrained: use a table with texts, or PNG or JPEG files.',
    at: '.data.format',
    holds: (spec) => !WITH_PRETRAINED.applies(spec) || (spec.data?.format !== 'npz' && spec.data?.format !== 'idx'),
  },
  ...refuse(
    ['data.label', 'data.labels', 'data.classes', 'learning.classWeights'],
    WITH_GENERATION,
    ', which has no labels: remove it.',
  ),
  ...refuse(['data.missing', 'data.missingValues'], WITH_GENERATION, ', which takes texts as they are: remove it.'),
  {
    cel: `!${isTask('generation')} || !${has('data.partition')} || self.data.partition != 'byLabel'`,
    says: 'data.partition byLabel cannot be used with task: generation, which has no labels: set it to iid or own.',
    at: '.data.partition',
    holds: ({ task, data }) => task !== 'generation' || data?.partition !== 'byLabel',
  },
  ...refuse(
    ['learning.target', 'learning.earlyStopping', 'learning.classWeights', 'architecture.from', 'backup'],
    WITHOUT_DATA,
    ', since nothing is trained: remove it.',
  ),
  {
    cel: `!${WITHOUT_DATA.cel} || !${has('serving.version')} || self.serving.version == 'best' || self.serving.version == 'latest'`,
    says: 'serving.version cannot name a version without data, since there is only the pretrained model: remove it.',
    at: '.serving.version',
    holds: (spec) => !WITHOUT_DATA.applies(spec) || ['best', 'latest'].includes(spec.serving?.version ?? 'best'),
  },
];

const WAS_PRETRAINED = has('architecture.pretrained', 'oldSelf');
const pretrainedIn = (spec: unknown): unknown => pick(spec, ['architecture', 'pretrained']);
const areBothPretrained = (spec: unknown, before: unknown): boolean =>
  pretrainedIn(spec) !== undefined && pretrainedIn(before) !== undefined;

const wholeArchitecture = immutable(
  'architecture',
  'Weights fit one architecture only: create a new Model for another one.',
);
/** The other fields of `pretrained` only say how to get the files. */
const FIXED = fieldsWhere(
  ({ path, parent, views }) =>
    path === 'architecture.from' || (parent === 'architecture.pretrained' && views.includes('training')),
).map(({ path }) => immutable(path, ''));

/** Rules about changes of the architecture, and of whether a pretrained model is trained. */
export const architectureTransitions: readonly Transition[] = [
  {
    ...wholeArchitecture,
    cel: `${IS_PRETRAINED} && ${WAS_PRETRAINED} ? (${FIXED.map(({ cel }) => cel).join(' && ')}) : (${wholeArchitecture.cel})`,
    holds: (spec, before) =>
      (areBothPretrained(spec, before) ? FIXED : [wholeArchitecture]).every(({ holds }) => holds(spec, before)),
  },
  {
    cel: `!${IS_PRETRAINED} || !${WAS_PRETRAINED} || has(self.data) == has(oldSelf.data)`,
    says: 'data cannot be added or removed later. Create a new Model: it shares the stored files of the pretrained model.',
    at: '.data',
    holds: (spec, before) =>
      !areBothPretrained(spec, before) ||
      (pick(spec, ['data']) === undefined) === (pick(before, ['data']) === undefined),
  },
];
