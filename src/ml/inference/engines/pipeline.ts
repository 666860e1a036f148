import { REASONS } from '../../../api/index.ts';
import { BadInputError } from '../../data/index.ts';
import type { NamedTensor } from '../../learning/index.ts';
import { type KeptSequence, type Pipeline, type Sequence, StageError } from '../../pipeline/index.ts';
import { BaseUnusableError, OverloadedError } from '../errors.ts';
import type { Passes, PretrainedCache } from '../pretrained/cache.ts';
import type { PrefixCache, ScopedTokens } from '../scheduler/prefix-cache.ts';
import type { Engine } from '../types.ts';

/** Lets the stages of a pipeline compute the layers. Its part in the worker is `pipelineRunner`. */
export const pipelineEngine = (cache: PretrainedCache, pipeline: () => Pipeline): Engine => ({
  hasExactArithmetic: false,
  predictor: (use, trained) =>
    cache.predictor(use, trained, () => passesThrough(pipeline(), cache.keptSequences, trained?.tensors)),
});

/** The passes of a generation belong to one sequence. They throw BadInputError, OverloadedError and BaseUnusableError. */
function passesThrough(
  pipeline: Pipeline,
  prefixes: PrefixCache<KeptSequence>,
  adapter: readonly NamedTensor[] | undefined,
): Passes {
  const ended = new AbortController();
  let open: (ScopedTokens & { readonly tokens: number[]; readonly sequence: Sequence }) | undefined;
  return {
    async run(pass) {
      try {
        if (pass.kind === 'encode') return await pipeline.encode(pass, ended.signal);
        if (pass.kind === 'open') {
          const { prompt, maxTokens, widths } = pass;
          const found = prefixes.find(prompt);
          const prefix = found && { of: found.prefix.cache, length: found.length };
          const sequence = pipeline.sequence({ maxTokens, widths, adapter, prefix }, ended.signal);
          open = { ...prompt, tokens: prompt.tokens.slice(0, sequence.length), sequence };
          return sequence.length;
        }
        if (open === undefined || pass.kind !== 'read') throw new TypeError('the job has no sequence');
        open.tokens.push(...pass.tokens);
        return await open.sequence.read(pass.tokens);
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
      if (open?.scope === undefined) open?.sequence.end();
      else prefixes.add(open, open.sequence.keep());
    },
  };
}
