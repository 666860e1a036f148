import { failed } from '../../client/errors.ts';
import { DataError, suggestSchema } from '../../ml/data/index.ts';
import { inFlags } from '../train/inspect.ts';

/** The schema that others may read, with advice in the terms of the command line. @throws CommandError if it would be empty */
export function suggestionFor(...given: Parameters<typeof suggestSchema>): ReturnType<typeof suggestSchema> {
  try {
    const suggestion = suggestSchema(...given);
    return { ...suggestion, warnings: suggestion.warnings.map(inFlags) };
  } catch (error) {
    if (error instanceof DataError) throw failed(inFlags(error.message));
    throw error;
  }
}
