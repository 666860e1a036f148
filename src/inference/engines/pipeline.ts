import { REASONS } from '../../api/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { NamedTensor } from '../../learning/index.ts';
import { type Pipeline, type Sequence, StageError } from '../../pipeline/index.ts';
import { BaseUnusableError, OverloadedError } from '../errors.ts';
import type { Passes, PretrainedCache } from '../pretrained/cache.ts';
import type { Engine } from '../types.ts';

/** Lets the stages of a pipeline compute the layers. Its part in the worker is `pipelineRunner`. */
export const pipelineEngine = (cache: PretrainedCache, pipeline: () => Pipeline): Engine => ({
  hasExactArithmetic: false,
  predictor: (use, trained) => cache.predictor(use, trained, () => passesThrough(pipeline(), trained?.tensors)),
});

/** The passes of a generation belong to one sequence. They throw BadInputError, OverloadedError and BaseUnusableError. */
function passesThrough(pipeline: Pipeline, adapter: readonly NamedTensor[] | undefined): Passes {
  const ended = new AbortController();
  let sequence: Sequence | undefined;
  return {
    async run(pass) {
      try {
        if (pass.kind === 'encode') return await pipeline.encode(pass, ended.signal);
        const { maxTokens, widths } = pass;
        sequence ??= pipeline.sequence({ maxTokens, widths, adapter }, ended.signal);
        return await sequence.read(pass.tokens);
      } catch (error) {
        if (!(error instanceof StageError)) throw error;
        if (error.code === 'too-large') throw new BadInputError(error.message, { code: 'context_length_exceeded' });
        throw error.code === 'busy'
          ? new OverloadedError(error.message)
          : new BaseUnusableError(REASONS.StageUnavailable, error.message);
      }
    },
    end() {
      ended.abort();
      sequence?.end();
    },
  };
}
