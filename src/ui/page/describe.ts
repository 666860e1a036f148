/** Describes a validator in one line. Pure. */
import type { Progress, ShownNetwork, ShownValidator } from '../page-state.ts';
import { share } from './format.ts';

/** Progress with the first model of the network: the one whose accuracy picture and table show. */
export const progressIn = ({ models }: ShownValidator, network: ShownNetwork): Progress | undefined =>
  models.find(({ name }) => name === network.models[0]?.name);

/** `ready`, `waiting: PodNotReady` or `problem: VolumeFull` */
export function stateText({ health, reason }: ShownValidator): string {
  if (health === 'ready') return 'ready';
  return `${health === 'waiting' ? 'waiting' : 'problem'}${reason === undefined ? '' : `: ${reason}`}`;
}

/** `flock-0: ready, accuracy 0.957, reputation 0.980` */
export function describe(validator: ShownValidator, network: ShownNetwork): string {
  const accuracy = progressIn(validator, network)?.accuracy;
  return [
    `${validator.name}: ${stateText(validator)}`,
    ...(accuracy === undefined ? [] : [`accuracy ${share(accuracy)}`]),
    ...(validator.reputation === undefined ? [] : [`reputation ${share(validator.reputation)}`]),
  ].join(', ');
}
