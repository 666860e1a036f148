import type { Gauges } from '../metrics/gauges.ts';
import { type NodeSeries, OF_NODE } from '../node/metrics.ts';

const STATES = ['claimed', 'audited', 'failed', 'credited'] as const;

/** Metrics of the audited work of validators. */
export function workMetrics(gauges: Gauges): NodeSeries {
  const steps = gauges.add({
    name: 'murmuration_validator_work_steps',
    help: 'Training steps of a validator in the last day, for models with learning.audit, by state: claimed, audited, failed or credited.',
    labels: [...OF_NODE, 'model', 'state'],
  });
  const unaudited = gauges.add({
    name: 'murmuration_validator_unaudited_info',
    help: '1 for each model with learning.audit in which the work of the validator cannot be audited, with the reason.',
    labels: [...OF_NODE, 'model', 'reason'],
  });
  return (show, labels, { work = [] }) => {
    for (const { model, unaudited: why, ...counts } of work) {
      for (const state of STATES) show(steps, { ...labels, model, state }, counts[state]);
      if (why !== undefined) show(unaudited, { ...labels, model, reason: why.reason }, 1);
    }
  };
}
