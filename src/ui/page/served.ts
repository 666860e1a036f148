/** Texts about the versions of a model. Pure. */
import type { ShownModel, VersionFigures } from '../page-state.ts';
import { plural } from './format.ts';
import { metricsText } from './metrics.ts';

/** `version 1000 (bafy…q3e, 800 updates): accuracy 0.961, loss 0.130`. The number is written as commands take it. */
export function figuresText(
  { age, short, updates, metrics }: VersionFigures,
  { code, classes }: Pick<ShownModel, 'code' | 'classes'>,
): string {
  const measured = metricsText(metrics, classes);
  const round = code?.roundsOfVersions[age];
  const trained = code === undefined ? `, ${plural(updates, 'update')}` : round && `, round ${round}`;
  return `version ${age} (${short}${trained ?? ''})${measured === '' ? '' : `: ${measured}`}`;
}

/** What answers requests. */
export function servedText(model: ShownModel): string {
  const { servedVersion: served, policy, pretrained, version, lostVersion, loaded } = model;
  if (model.isTrainingServed) return 'the weights in training';
  if (served === undefined) return (version ?? lostVersion) === undefined ? 'nothing yet' : 'no version';
  if (served.cid === pretrained?.base) return 'the base';
  const isLoading = loaded !== undefined && loaded.ready < loaded.total;
  const where = isLoading ? `. Loaded on ${loaded.ready} of ${plural(loaded.total, 'validator')}` : '';
  // The policy is best then too, but the best version is the one that is held back.
  const role = model.heldBack === undefined ? policy : 'earlier';
  return `${role} ${figuresText(served, model)}${where}`;
}
