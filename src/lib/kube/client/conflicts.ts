import { Conflict } from '../errors.ts';

/** The operator writes the status of an object all the time, and each write causes a conflict. */
const MAX_ATTEMPTS = 10;

/** Repeats a change that has met a conflict. @param change must read the object anew each time @throws the last conflict, or any other error */
export async function retryOnConflict<T>(change: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await change();
    } catch (error) {
      if (!(error instanceof Conflict) || attempt === MAX_ATTEMPTS) throw error;
    }
  }
}
