import { ANNOTATIONS } from '../names.ts';
import type { Model } from './model.ts';

/** The command for a shell that wakes all fleets of a Model. @param where the flags that select its cluster and namespace */
export const wakeCommand = (
  { metadata: { name, namespace } }: Pick<Model, 'metadata'>,
  where = `-n ${namespace}`,
): string => `kubectl annotate mdl ${name} ${where} --overwrite ${ANNOTATIONS.wake}=$(date +%s)`;

/** @param object a suspended Model or fleet, such as `vf flock` */
export const resumeAdvice = (object: string, where = ''): string =>
  `Resume it: kubectl patch ${object} --type merge -p '{"spec":{"suspend":false}}' ${where}`.trim();
