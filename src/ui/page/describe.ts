/** Describes a validator in one line. Pure. */
import type { Progress, ShownNetwork, ShownValidator } from '../page-state.ts';
import { share } from './format.ts';
import { metricLabel } from './metric-labels.ts';
import { metricValue } from './metrics.ts';

/** Progress with the first model of the network: the one that picture and table show. */
export const progressIn = ({ models }: ShownValidator, network: ShownNetwork): Progress | undefined =>
  models.find(({ name }) => name === network.models[0]?.name);

/** The metric that the picture shows for each validator. Regression has no accuracy. */
export const validatorMetric = ({ models }: ShownNetwork): 'accuracy' | 'loss' =>
  models[0]?.task === 'regression' ? 'loss' : 'accuracy';

/** `ready`, `waiting: PodNotReady` or `problem: VolumeFull` */
export function stateText({ health, reason }: ShownValidator): string {
  if (health === 'ready' || health === 'stopped') return health;
  return `${health === 'waiting' ? 'waiting' : 'problem'}${reason === undefined ? '' : `: ${reason}`}`;
}

/** `flock-0: ready, accuracy 0.957, reputation 0.980` */
export function describe(validator: ShownValidator, network: ShownNetwork): string {
  const metric = validatorMetric(network);
  const value = progressIn(validator, network)?.[metric];
  return [
    `${validator.name}: ${stateText(validator)}`,
    ...(value === undefined ? [] : [`${metricLabel(metric)} ${metricValue(metric, value)}`]),
    ...(validator.reputation === undefined ? [] : [`reputation ${share(validator.reputation)}`]),
  ].join(', ');
}
