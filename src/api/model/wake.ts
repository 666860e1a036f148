import { ANNOTATIONS } from '../names.ts';
import type { Model } from './model.ts';

/** The command for a shell that wakes all fleets of a Model. */
export const wakeCommand = ({ metadata: { name, namespace } }: Pick<Model, 'metadata'>): string =>
  `kubectl annotate mdl ${name} -n ${namespace} --overwrite ${ANNOTATIONS.wake}=$(date +%s)`;
