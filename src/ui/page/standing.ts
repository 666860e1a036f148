/** Puts the state of a Model into the words that follow its name, such as "is asleep". Pure. */
import type { ShownModel } from '../page-state.ts';
import { duration } from './format.ts';

const AT_REST: Readonly<Partial<Record<ShownModel['state']['phase'], string>>> = {
  Asleep: 'is asleep',
  Suspended: 'is suspended',
  ScaledToZero: 'has no running validators',
};

export const isAtRest = ({ state }: ShownModel): boolean => state.phase in AT_REST;

export function standingOf(model: ShownModel): string {
  const { state, isConverged, taken, left, updates, plateau, pretrained, loading } = model;
  const rest = AT_REST[state.phase];
  if (rest !== undefined) return rest;
  if (state.phase === 'Unknown') return 'is in an unknown state';
  if (state.phase === 'Blocked') return 'is blocked';
  if (pretrained?.download !== undefined) return `is being downloaded, ${unbroken(pretrained.download)}`;
  if (loading !== undefined) return `is ${loading}`;
  if (state.phase === 'Serving') return 'is ready';
  if (model.isServingOnly) return 'is not ready yet';
  if (state.phase === 'Waiting')
    return updates === 0 && model.version === undefined ? 'has not begun to learn' : 'is waiting';
  if (model.isOnlyHeldBack) return `${model.code ? 'can be pulled' : 'answers'}, but a new version is held back`;
  if (model.passedOver !== undefined) return `is pinned to version ${model.servedVersion?.age}`;
  if (isConverged)
    return taken === undefined ? 'has reached its target' : `reached its target after ${unbroken(duration(taken))}`;
  if (model.code?.isCompleted) return 'has finished its rounds';
  if (plateau !== undefined) return plateau.isStopped ? 'has stopped early' : 'is no longer improving';
  if (state.phase === 'Trained') return 'is trained';
  return left === undefined ? 'is learning' : `is learning, about ${unbroken(duration(left))} left`;
}

/** The CSS class that gives these words their colour. */
export function standingClassOf({ health, state: { phase }, isConverged }: ShownModel): string {
  if (health === 'troubled' || phase === 'Blocked') return 'troubled';
  return phase === 'Serving' || phase === 'Trained' || (phase === 'Training' && isConverged) ? 'done' : '';
}

/** Keeps a number and its unit on one line. */
const unbroken = (text: string): string => text.replaceAll(' ', '\u00a0');
