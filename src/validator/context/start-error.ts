import { errorMessage } from '../../lib/base/index.ts';

/** A validator could not start. The message says what was tried, why it failed and what to do. */
export class StartError extends Error {
  override readonly name = 'StartError';
}

export const PORT_FIX = 'stop what uses the port, or choose another';
export const VOLUME_FIX = 'check that the volume is mounted there and can be written';

/**
 * Runs one step of a start.
 * @param what what is done, as it reads after "could not", with the file, folder or address
 * @param fix what to do if it fails
 * @throws StartError
 */
export async function step<T>(what: string, fix: string, act: () => T | Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (cause) {
    throw new StartError(`could not ${what}: ${reasonOf(cause)}; ${fix}`, { cause });
  }
}

/** The system's error (EADDRINUSE, EACCES, ...) if there is one among the causes, else the message of what was thrown. */
function reasonOf(error: unknown): string {
  for (let at = error; at instanceof Error; at = at.cause) {
    const line = at.message.split('\n').find((words) => /\bE[A-Z]{3,}\b/.test(words));
    if (line !== undefined) return line.trim();
  }
  return errorMessage(error);
}
