import type { Rule } from '../rules.ts';
import type { Architecture } from './architecture.ts';
import type { ModelData } from './data.ts';
import type { TaskName } from './metrics.ts';

/** The fields of a Model's spec that must fit `architecture.pretrained`. */
interface PretrainedFields {
  readonly task?: TaskName | undefined;
  readonly architecture: Architecture;
  readonly data?: ModelData | undefined;
}

const IS_PRETRAINED = '(has(self.architecture) && has(self.architecture.pretrained))';
const HAS_LORA = `(${IS_PRETRAINED} && has(self.architecture.pretrained.lora))`;
const isTask = (task: TaskName): string => `(has(self.task) && self.task == '${task}')`;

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
];
