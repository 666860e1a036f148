import { BadInputError } from '../../data/index.ts';
import { MAX_BATCH_TOKENS } from '../../pipeline/index.ts';
import {
  batchesOf,
  type DecoderModel,
  type EncoderModel,
  generationSteps,
  openCheckpoint,
  openDecoder,
  openEncoder,
  type PreparedInput,
} from '../../pretrained/index.ts';
import { DEFAULT_MAX_TOKENS, tokensOf } from './generation-queue.ts';
import type { Driven } from './loaded-bases.ts';
import type { BaseUse, CompletionPiece, CompletionRequest, Encoded, Pass, RawInput } from './protocol.ts';

/** Inputs that are prepared at once, and batches of them that are in the pipeline at once. */
const WINDOW_INPUTS = 128;
const OPEN_BATCHES = 4;
/** Small batches keep all stages busy. */
const BATCH_TOKENS = MAX_BATCH_TOKENS / 2;

/** Sends a pass through the stages. */
export type Through = (pass: Pass) => Promise<Float32Array>;

/** @throws PretrainedError */
export async function openDriven({ base, output }: BaseUse): Promise<Driven> {
  const checkpoint = await openCheckpoint(base.folder);
  return output === 'text'
    ? { kind: 'decoder', model: await openDecoder(checkpoint) }
    : { kind: 'encoder', model: await openEncoder(checkpoint) };
}

/** Tokenizes and samples here, and gets the logits from the stages. @throws BadInputError, and the errors of `through` */
export async function generateThrough(
  model: DecoderModel,
  request: CompletionRequest,
  through: Through,
  onPiece: (piece: CompletionPiece) => void,
): Promise<CompletionPiece> {
  const prompt = tokensOf(request, model);
  const room = model.contextLength - prompt.length;
  const { maxTokens: most = Math.max(1, Math.min(room, DEFAULT_MAX_TOKENS)) } = request.sampling;
  if (most > room) {
    throw new BadInputError(
      `The prompt has ${prompt.length} tokens and the completion up to ${most}, but the context of the model has ${model.contextLength}. Shorten the prompt, or lower max_tokens.`,
      { code: 'context_length_exceeded' },
    );
  }
  const tokens: number[] = [];
  const steps = generationSteps(model, prompt, { ...request.sampling, maxTokens: most }, tokens);
  const sizes = { maxTokens: prompt.length + most, widths: { hidden: model.hiddenSize, output: model.vocabulary } };
  for (;;) {
    const step =
      steps.finished() ??
      steps.accept(await through({ kind: 'read', tokens: Int32Array.from(steps.unread()), ...sizes }));
    const piece = { ...step, promptTokens: prompt.length, completionTokens: tokens.length };
    if (step.finishReason !== undefined) return piece;
    onPiece(piece);
  }
}

/** @param width of an output @throws BadInputError, and the errors of `through` */
export async function encodeThrough(
  model: EncoderModel,
  inputs: readonly RawInput[],
  width: number,
  through: Through,
): Promise<Encoded & { readonly values: Float32Array }> {
  const values = new Float32Array(inputs.length * width);
  let total = 0;
  for (let first = 0; first < inputs.length; first += WINDOW_INPUTS) {
    const items: { readonly index: number; readonly input: PreparedInput; readonly tokens: number }[] = [];
    for (const [at, raw] of inputs.slice(first, first + WINDOW_INPUTS).entries()) {
      const input = await model.prepare(raw).catch((error: unknown) => {
        throw error instanceof BadInputError ? new BadInputError(`Input ${first + at}: ${error.message}`) : error;
      });
      const tokens = model.modality === 'text' ? input.length : model.maxTokens;
      items.push({ index: first + at, input, tokens });
      total += tokens;
    }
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
  return { values, width, tokens: total };
}
