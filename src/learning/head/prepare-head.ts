import { ModelError, type Tables } from '../../data/index.ts';
import type { EngineOptions, PretrainedContext } from '../worker/prepared.ts';

/** The embeddings of a model's data, as tables. @throws DataError, ModelError, PretrainedError */
export async function prepareHead(_options: EngineOptions, _context: PretrainedContext): Promise<Tables> {
  throw new ModelError('Heads on pretrained models cannot be trained yet.');
}
