import { errorMessage } from '../../../lib/base/index.ts';
import { ModelError } from '../../data/index.ts';

/** @throws ModelError if the bytes are not JSON */
export function jsonOf(bytes: Uint8Array): unknown {
  try {
    return JSON.parse(Buffer.from(bytes).toString('utf8'));
  } catch (error) {
    const why = errorMessage(error).slice(0, 120);
    throw new ModelError(`The model.json of architecture.from is not valid JSON (${why}). Save the model again.`, {
      cause: error,
    });
  }
}
