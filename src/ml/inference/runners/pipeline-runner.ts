import { MAX_BATCH_TOKENS, MAX_PIECE_TOKENS } from '../../pipeline/index.ts';
import { batchesOf, type DecoderModel, type EncoderModel } from '../../pretrained/index.ts';
import { type EncoderInput, encoderInputOf } from '../tokens.ts';
import type { CompletionPiece, Pass, RawInput, Through } from '../types.ts';
import { completionOf } from './completion.ts';
import { type EncoderOutput, type GenerationJob, type Runner, weightlessRunner } from './runner.ts';

/** Inputs that are prepared at once, and batches of them that are in the pipeline at once. */
const WINDOW_INPUTS = 128;
const OPEN_BATCHES = 4;
/** Small batches keep all stages busy. */
const BATCH_TOKENS = MAX_BATCH_TOKENS / 2;

/** Tokenizes and samples on this thread, and gets the outputs of the layers from the stages. It loads no weights. */
export const pipelineRunner = (): Runner =>
  weightlessRunner((base, through) =>
    base.kind === 'encoder'
      ? { ...base, encode: ({ inputs, width }) => encodeThrough(base.model, inputs, width, through) }
      : { ...base, generate: (job) => generateThrough(base.model, job, through) },
  );

async function generateThrough(model: DecoderModel, job: GenerationJob, through: Through): Promise<CompletionPiece> {
  const { prompt, maxTokens, tokens, scorePrompt, accept } = completionOf(model, job);
  const promptTokens = prompt.length;
  const scope = scorePrompt ? undefined : job.scope;
  const cachedTokens = await through({
    kind: 'open',
    prompt: { scope, tokens: prompt, promptTokens },
    maxTokens: promptTokens + maxTokens,
    widths: { hidden: model.hiddenSize, output: model.vocabulary },
  });
  const read = (piece: readonly number[]) => through({ kind: 'read', tokens: Int32Array.from(piece) });
  // Stages return only the logits after the last token of a piece.
  const size = scorePrompt ? 1 : MAX_PIECE_TOKENS;
  let position = cachedTokens;
  for (; position + size < promptTokens; position += size) {
    const logits = await read(prompt.slice(position, position + size));
    scorePrompt?.(logits);
    job.onPiece({ text: '', promptTokens, completionTokens: 0 });
  }
  for (let unread = prompt.slice(position); ; unread = tokens.slice(-1)) {
    const piece = { ...(await accept(await read(unread))), ...(scope && { cachedTokens }) };
    if (piece.finishReason !== undefined) return piece;
    job.onPiece(piece);
  }
}

/** @param width of an output @throws BadInputError, and the errors of `through` */
export async function encodeThrough(
  model: EncoderModel,
  inputs: readonly RawInput[],
  width: number,
  through: (pass: Extract<Pass, { kind: 'encode' }>) => Promise<Float32Array>,
): Promise<EncoderOutput> {
  const values = new Float32Array(inputs.length * width);
  let total = 0;
  let truncated = 0;
  for (let first = 0; first < inputs.length; first += WINDOW_INPUTS) {
    const items: EncoderInput[] = [];
    for (const [at, raw] of inputs.slice(first, first + WINDOW_INPUTS).entries())
      items.push(await encoderInputOf(model, raw, first + at));
    for (const { tokens } of items) total += tokens;
    truncated += items.filter(({ isTruncated }) => isTruncated).length;
    const waiting = batchesOf(items, (tokens) => tokens / BATCH_TOKENS).values();
    const lane = async (): Promise<void> => {
      for (const batch of waiting) {
        const all = batch.flatMap(({ input }) => [...input]);
        const rows = await through({
          kind: 'encode',
          input: model.modality === 'text' ? Int32Array.from(all) : Float32Array.from(all),
          lengths: Int32Array.from(batch, ({ tokens }) => tokens),
          widths: { hidden: model.dimensions, output: width },
        });
        for (const [row, { index }] of batch.entries())
          values.set(rows.subarray(row * width, (row + 1) * width), index * width);
      }
    };
    await Promise.all(Array.from({ length: OPEN_BATCHES }, lane));
  }
  return { values, width, tokens: total, ...(truncated > 0 && { truncated }) };
}
