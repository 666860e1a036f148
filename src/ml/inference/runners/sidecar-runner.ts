import { type DecoderModel, Decoding } from '../../pretrained/index.ts';
import { promptOf } from '../tokens.ts';
import type { CompletionPiece, Through } from '../types.ts';
import { promptTextOf } from './completion.ts';
import { type GenerationJob, type Runner, weightlessRunner } from './runner.ts';

/** Turns requests into tokens, and the tokens that a sidecar chooses into text and tool calls. */
export const sidecarRunner = (): Runner =>
  weightlessRunner((base, through) => {
    if (base.kind !== 'decoder') throw new TypeError('A sidecar runs only decoders.');
    return { ...base, generate: (job) => generateThrough(base.model, job, through) };
  });

async function generateThrough(model: DecoderModel, job: GenerationJob, through: Through): Promise<CompletionPiece> {
  const { request, constraint, scope } = job;
  const contextLength = Math.min(model.contextLength, await through({ kind: 'room' }));
  const { prompt, maxTokens, thinks } = promptOf(job, { ...model, contextLength });
  const sampling = { ...request.sampling, maxTokens };
  const decoding = new Decoding({ ...model, thinks }, prompt, sampling, constraint?.shape);
  const counts = () => ({ promptTokens: prompt.length, completionTokens: decoding.tokens.length });
  const grammar = await constraint?.grammar();
  await through({
    kind: 'sample',
    prompt,
    sampling,
    endTokens: model.endTokens,
    grammar,
    hasSpecialTokens: constraint?.hasSpecialTokens,
    scope,
  });
  job.onPiece({ text: '', ...counts() });
  let position = sampling.scoresPrompt === true ? 0 : prompt.length;
  for (;;) {
    const { tokens, cachedTokens } = await through({ kind: 'next' });
    for (const chosen of tokens) {
      const at = position++;
      if (at < prompt.length) {
        if (at > 0) decoding.scorePrompt(chosen);
        continue;
      }
      const echo = request.echo === true &&
        at === prompt.length && { promptText: promptTextOf(request, model, prompt) };
      const piece = { ...decoding.accept(chosen), ...echo, ...counts() };
      if (piece.finishReason !== undefined) return { ...piece, ...(scope && { cachedTokens }) };
      job.onPiece(piece);
    }
  }
}
