import type { Gauges } from '../metrics/gauges.ts';
import { type ModelSeries, OF_MODEL } from '../model/metrics.ts';

export function privacyMetrics(gauges: Gauges): ModelSeries {
  const epsilon = gauges.add({
    name: 'murmuration_model_privacy_epsilon',
    help: 'Epsilon of a model with learning.privacy, by state: spent, budget, or rows for what its rows have spent in all Models.',
    labels: [...OF_MODEL, 'state'],
  });
  const budgetSpent = gauges.add({
    name: 'murmuration_model_privacy_budget_spent_bool',
    help: '1 if all steps of learning.privacy are spent, else 0. Absent without learning.privacy.',
    labels: OF_MODEL,
  });
  return (show, labels, { spec, status }) => {
    const [budget, spent] = [spec.learning.privacy, status?.privacy];
    show(epsilon, { ...labels, state: 'budget' }, budget && Number(budget.epsilon));
    show(epsilon, { ...labels, state: 'spent' }, spent && Number(spent.spentEpsilon));
    show(
      epsilon,
      { ...labels, state: 'rows' },
      spent?.spentByRows === undefined ? undefined : Number(spent.spentByRows),
    );
    show(budgetSpent, labels, budget && spent && Number(spent.spentSteps >= budget.steps));
  };
}
