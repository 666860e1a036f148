import { z } from 'zod';
import { bytesUpTo, decodeChecked, encode, fromLittleEndian, littleEndian } from '../../lib/codec/index.ts';
import { declareProtocol, only } from '../../network/protocol/index.ts';
import { type StageCall, StageError, type StageRequest, type StageResult } from './types.ts';

/** It has room for 4096 tokens of a model with 70 billion weights, and the adapter of a stage. */
export const MAX_STAGE_MESSAGE_BYTES = 192 * 2 ** 20;
/** A long row of a large model takes many minutes on a CPU, and waits for those of other drivers. */
export const MAX_TRAINING_CALL_MS = 3_600_000;
/** Tokens that one call adds to a sequence. */
export const MAX_PIECE_TOKENS = 64;
/** Tokens in one batch, with padding, unless it has only one sequence. */
export const MAX_BATCH_TOKENS = 2048;

export const isOfTraining = ({ kind }: StageCall): boolean =>
  kind === 'forward' || kind === 'loss' || kind === 'backward';

const words = bytesUpTo(MAX_STAGE_MESSAGE_BYTES).refine(
  ({ length }) => length % 4 === 0,
  'is no array of 32-bit numbers',
);
const floatsOf = (bytes: Uint8Array): Float32Array => fromLittleEndian(new Uint8Array(bytes).buffer);
const floats = words.transform(floatsOf).refine(areFinite, 'has a number that is not finite');
const integers = z.object({ int32: words }).transform(({ int32 }) => new Int32Array(floatsOf(int32).buffer));
const input = z.union([floats, integers]);
const count = z.int().min(0);
const fork = z.object({ session: count, maxTokens: count });
const sequences = { isTraining: z.boolean(), sequences: z.int().min(1).max(MAX_BATCH_TOKENS), input, adapter: floats };

const requestSchema = z.object({
  model: z.string().max(128),
  layers: z.object({ from: count, to: count }),
  session: count,
  call: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('start'), input, maxTokens: count, adapter: floats.optional() }),
    z.object({ kind: z.literal('continue'), input, position: count, fork: fork.optional() }),
    z.object({ kind: z.literal('encode'), input, lengths: integers }),
    z.object({ kind: z.literal('forward'), ...sequences }),
    z.object({ kind: z.literal('loss'), ...sequences, picked: integers, targets: integers }),
    z.object({ kind: z.literal('backward'), input: floats }),
    z.object({ kind: z.literal('end'), isKept: z.boolean().optional() }),
  ]),
});

export function areFinite(values: Float32Array): boolean {
  for (let at = 0; at < values.length; at++) if (!Number.isFinite(values[at])) return false;
  return true;
}

function wireForm(value: unknown): unknown {
  if (value instanceof Float32Array) return littleEndian(value);
  if (!(value instanceof Int32Array)) return value;
  return { int32: littleEndian(new Float32Array(value.buffer, value.byteOffset, value.length)) };
}

export function encodeStageRequest({ model, layers: { from, to }, session, call }: StageRequest): Uint8Array {
  const fields = Object.entries(call).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, wireForm(value)]],
  );
  return encode({ model, layers: { from, to }, session, call: Object.fromEntries(fields) });
}

/** The stage checks the sizes against its model. @throws MalformedError */
export const decodeStageRequest = (bytes: Uint8Array): StageRequest =>
  decodeChecked(bytes, requestSchema, { what: 'a call of a stage', maxBytes: MAX_STAGE_MESSAGE_BYTES });

export const encodeStageResult = (result: StageResult): Uint8Array => encode(result.map(littleEndian));

/** The driver checks the sizes and the numbers. @throws MalformedError */
export const decodeStageResult = (bytes: Uint8Array): StageResult =>
  decodeChecked(bytes, z.array(words.transform(floatsOf)).max(3), {
    what: 'the result of a stage',
    maxBytes: MAX_STAGE_MESSAGE_BYTES,
  });

/** A driver calls the holder of a stage. */
export const STAGE_PROTOCOL = declareProtocol<StageRequest, StageResult>({
  id: '/murmuration/stage/1.0.0',
  callers: only(['validator', 'server'], 'Only validators can call a stage.'),
  request: { maxBytes: MAX_STAGE_MESSAGE_BYTES, encode: encodeWithinLimit, decode: decodeStageRequest },
  reply: { maxBytes: MAX_STAGE_MESSAGE_BYTES, encode: encodeStageResult, decode: decodeStageResult },
  timeoutMs: MAX_TRAINING_CALL_MS,
  // For calls that are not of training. Drivers ask another holder long before this.
  waitMs: 300_000,
  maxConcurrentPerPeer: 128,
  isFrequent: true,
  failsOnMalformed: true,
});

/** @throws StageError */
function encodeWithinLimit(request: StageRequest): Uint8Array {
  const bytes = encodeStageRequest(request);
  if (bytes.length > MAX_STAGE_MESSAGE_BYTES)
    throw new StageError(
      'too-large',
      'Its activations and its adapter exceed a message. Use a lower lora.maxLength or rank, or more stages.',
    );
  return bytes;
}
