/** Reads the environment variables that the operator gives the containers of a training pod. */
import { CODE_VARIABLES } from '../../../api/pod-layout.ts';
import { usageError } from '../../../client/errors.ts';
import type { Io } from '../../io.ts';

const ONLY_IN_PODS = 'This command runs in training pods. To train with your own code, run: murmur train FOLDER';

/** @throws CommandError */
export function validatorUrl(env: Io['env']): URL {
  const url = URL.parse(env[CODE_VARIABLES.url] ?? '');
  if (url?.protocol !== 'http:') throw usageError(`${CODE_VARIABLES.url} is not set to an http:// URL.`, ONLY_IN_PODS);
  return url;
}

/** @throws CommandError */
export function tokenFile(env: Io['env']): string {
  const file = env[CODE_VARIABLES.tokenFile] ?? '';
  if (file === '') throw usageError(`${CODE_VARIABLES.tokenFile} is not set.`, ONLY_IN_PODS);
  return file;
}
