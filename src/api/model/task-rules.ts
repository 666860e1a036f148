import type { Rule } from '../rules.ts';
import { type MetricName, TASK_METRICS, type TaskName } from './metrics.ts';

const IS_CLASSIFICATION = `(!has(self.task) || self.task == 'classification')`;
const IS_REGRESSION = `(has(self.task) && self.task == 'regression')`;
const IS_GENERATION = `(has(self.task) && self.task == 'generation')`;
const HAS_TARGET = '(has(self.learning) && has(self.learning.target))';
const metricIsOneOf = (names: readonly MetricName[]): string =>
  `(${names.map((name) => `self.learning.target.metric == '${name}'`).join(' || ')})`;

const metricFits = (task: TaskName, isTask: string, otherwise: string): Rule => ({
  cel: `!${HAS_TARGET} || !(${isTask}) || ${metricIsOneOf(TASK_METRICS[task])}`,
  says: `learning.target.metric does not fit task: ${task}: set it to one of ${TASK_METRICS[task].join(', ')}${otherwise}`,
  at: '.learning.target.metric',
});

/** Refuses settings of `learning` that would have no effect with the task or the architecture. */
export const taskRules: readonly Rule[] = [
  // Code can report any metric.
  metricFits('classification', `${IS_CLASSIFICATION} && !has(self.code)`, ', or set task: regression.'),
  metricFits('regression', IS_REGRESSION, '. The default is accuracy.'),
  metricFits('generation', IS_GENERATION, '. The default is accuracy.'),
  {
    cel: `!${HAS_TARGET} || !${metricIsOneOf(['auc'])} || !has(self.data) || !has(self.data.classes) || self.data.classes == 2`,
    says: 'learning.target.metric auc needs two classes: set it to balancedAccuracy or f1.',
    at: '.learning.target.metric',
  },
  {
    cel: `!${IS_REGRESSION} || !has(self.learning) || !has(self.learning.classWeights)`,
    says: 'learning.classWeights cannot be used with task: regression: remove it.',
    at: '.learning.classWeights',
  },
  {
    cel: `!has(self.architecture) || !has(self.architecture.preset) || self.architecture.preset != 'pegasos' || !has(self.learning) || !has(self.learning.optimizer) || !has(self.learning.optimizer.weightDecay)`,
    says: 'learning.optimizer.weightDecay cannot be used with preset: pegasos: remove it, and set architecture.lambda.',
    at: '.learning.optimizer.weightDecay',
  },
];
