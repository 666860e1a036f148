import type { Lora } from '../../api/index.ts';
import { ModelError } from '../../data/index.ts';
import type { EngineOptions, Prepared, PretrainedContext } from '../worker/prepared.ts';

export async function prepareLora(
  _options: EngineOptions,
  _lora: Lora,
  _context: PretrainedContext,
): Promise<Prepared> {
  throw new ModelError('LoRA adapters cannot be trained yet.');
}
