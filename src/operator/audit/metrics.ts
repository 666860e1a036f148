import type { WorkStatus } from '../../api/index.ts';
import type { Gauges } from '../metrics/gauges.ts';

const STATES = ['claimed', 'audited', 'failed', 'credited'] as const;
const OF_NODE = ['namespace', 'network', 'validator'] as const;

/**
 * Metrics of the audited work of validators.
 * @returns a function that replaces the series of one validator
 */
export function workMetrics(gauges: Gauges) {
  const steps = gauges.add({
    name: 'murmuration_validator_work_steps',
    help: 'Training steps of a validator in the last day, for models with learning.audit, by state: claimed, audited, failed or credited.',
    labels: [...OF_NODE, 'model', 'state'],
  });
  const unaudited = gauges.facts(
    {
      name: 'murmuration_validator_unaudited_info',
      help: '1 for each model with learning.audit in which the work of the validator cannot be audited, with the reason.',
    },
    OF_NODE,
    ['model', 'reason'],
  );
  /** Names of the models that have series, by validator. */
  const exported = new Map<string, readonly string[]>();

  return (labels: Readonly<Record<(typeof OF_NODE)[number], string>>, work: readonly WorkStatus[] = []): void => {
    const key = OF_NODE.map((name) => labels[name]).join('/');
    for (const model of exported.get(key) ?? []) for (const state of STATES) steps.remove({ ...labels, model, state });
    for (const one of work) for (const state of STATES) steps.set({ ...labels, model: one.model, state }, one[state]);
    const models = work.map(({ model }) => model);
    if (models.length === 0) exported.delete(key);
    else exported.set(key, models);
    unaudited.set(
      labels,
      work.flatMap(({ model, unaudited: why }) => (why === undefined ? [] : [{ model, reason: why.reason }])),
    );
  };
}
