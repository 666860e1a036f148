import { badRequest, StatusError } from '../status-error.ts';

/** Parses a resourceVersion; 0 means any version. @throws StatusError */
export function revisionOf(text: string | undefined): number {
  if (text === undefined || text === '') return 0;
  if (!/^\d{1,15}$/.test(text))
    throw badRequest(`invalid resource version: resourceVersion: Invalid value: "${text}": it is not a number`);
  return Number(text);
}

/** The requested version is newer than the current one: the state was reset, or the version belongs to another server. */
export const tooLarge = (wanted: number, present: number): StatusError =>
  new StatusError(504, 'Timeout', `Timeout: Too large resource version: ${wanted}, current: ${present}`, {
    causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
    retryAfterSeconds: 1,
  });
