/** The protocols for a client's call that another validator answers: see docs/reference/protocols.md. */

import { z } from 'zod';
import { isRecord } from '../../../lib/base/index.ts';
import { bytesUpTo, decodeChecked, encodeChecked } from '../../../lib/codec/index.ts';
import { signedReceiptSchema } from '../../../network/audit/index.ts';
import { cidText, uidText } from '../../../network/membership/index.ts';
import { type Codec, declareProtocol, only, type StreamedProtocol } from '../../../network/protocol/index.ts';
import { errorAnswer } from '../answers.ts';
import { encodeTensors } from '../code/tensors.ts';
import type { Answer, Call } from '../types.ts';
import { VERBS } from '../verbs.ts';

/** Bodies of requests have at most 4 MiB. Answers can be larger. */
export const MAX_MESSAGE_BYTES = 16 * 1024 * 1024;
/** For the answer of a pretrained model in one piece: to a check, or between this release and an earlier one. */
export const PRETRAINED_ATTEMPT_MS = 55_000;
/** The overlay's deadline counts against the reputation of a peer. It is longer, so that clients cannot cause that with large requests. */
const PROTOCOL_TIMEOUT_MS = 60_000;
export const MAX_CALLS_PER_PEER = 64;

export const ALL_BUSY = errorAnswer(
  429,
  'The validators that have this model have too many requests. Try again later, or add validators.',
);

const callSchema = z.object({
  v: z.literal(1),
  model: uidText,
  verb: z.enum(VERBS),
  version: z.string().max(128).optional(),
  // Any text, since a spec can pin something that is not a CID.
  cid: z.string().max(128).optional(),
  body: z.union([z.string(), bytesUpTo(MAX_MESSAGE_BYTES)]),
  needsReceipt: z.boolean().optional(),
});
const replySchema = z.object({
  v: z.literal(1),
  answer: z
    .object({
      status: z.literal([200, 400]),
      body: z.string().refine((text) => jsonObjectIn(text) !== undefined, 'is not a JSON object'),
      served: z.union([cidText, z.literal('training')]),
      receipt: signedReceiptSchema.optional(),
      truncated: z.int().min(1).optional(),
    })
    .optional(),
  // Not a status of `answer`, which older validators would take for a malformed reply.
  busy: z.boolean().optional(),
  isStream: z.boolean().optional(),
  appliesMappings: z.literal(true).optional(),
});
const CALL = { what: 'a forwarded request', maxBytes: MAX_MESSAGE_BYTES };
const REPLY = { what: 'the answer to a forwarded request', maxBytes: MAX_MESSAGE_BYTES };

/** The call of a client, and the uid of its model. */
export interface ForwardedCall {
  readonly uid: string;
  readonly call: Call;
}

const NOT_ALLOWED = 'only validators may forward requests';
const callCodec: Codec<ForwardedCall> = { maxBytes: MAX_MESSAGE_BYTES, encode: encodeCall, decode: decodeCall };

/** A call and its reply. The caller has checked the API key, so users may not call. */
export const PREDICT_PROTOCOL = declareProtocol<ForwardedCall, Answer | undefined>({
  id: '/murmuration/predict/1.0.0',
  callers: only(['validator', 'server'], NOT_ALLOWED),
  request: callCodec,
  reply: { maxBytes: MAX_MESSAGE_BYTES, encode: encodeReply, decode: decodeReply },
  timeoutMs: PROTOCOL_TIMEOUT_MS,
  // A call that the sender has given up on may still be open at the receiver.
  maxConcurrentPerPeer: 2 * MAX_CALLS_PER_PEER,
  isFrequent: true,
});

/** The same messages, with which a seat checks the signed answers of another owner. */
export const CHECK_ANSWER_PROTOCOL = declareProtocol({
  id: '/murmuration/check-answer/1.0.0',
  callers: only(['seat'], NOT_ALLOWED),
  request: { ...callCodec, maxBytes: 5 * 1024 * 1024 },
  reply: PREDICT_PROTOCOL.reply,
  timeoutMs: PROTOCOL_TIMEOUT_MS,
  maxConcurrentPerPeer: 2,
});

/** The same messages without a deadline, for pretrained models. The events of a stream follow the reply. */
export const STREAM_PROTOCOL: StreamedProtocol<ForwardedCall> = {
  id: '/murmuration/predict-stream/1.0.0',
  callers: PREDICT_PROTOCOL.callers,
  request: callCodec,
  idleTimeoutMs: 20_000,
};

function encodeCall({ uid, call }: ForwardedCall): Uint8Array {
  const { verb, version, cid, needsReceipt, tensors } = call;
  const text = tensors === undefined ? call.body : JSON.stringify({ tensors: encodeTensors(tensors) });
  // Decoding a text drops a byte order mark, and the receipt is for every byte.
  const body = needsReceipt && text.startsWith('\uFEFF') ? Buffer.from(text) : text;
  const fields = {
    ...(version === undefined ? {} : { version: version.slice(0, 128) }),
    ...(cid && { cid }),
    ...(needsReceipt && { needsReceipt }),
  };
  return encodeChecked({ v: 1, model: uid, verb, body, ...fields }, callSchema, CALL);
}

/** @throws MalformedError */
function decodeCall(request: Uint8Array): ForwardedCall {
  const { v: _, model: uid, body, ...call } = decodeChecked(request, callSchema, CALL);
  return { uid, call: { ...call, body: typeof body === 'string' ? body : Buffer.from(body).toString() } };
}

/** @param given undefined if this validator cannot answer */
export function encodeReply(given: Answer | undefined): Uint8Array {
  const encoded = (fields: object): Uint8Array => encodeChecked({ v: 1, ...fields }, replySchema, REPLY);
  if (given?.status === 429) return encoded({ busy: true });
  // No refusal, which would count against the reputation of a validator that is only loading.
  if (given === undefined || Buffer.byteLength(given.body) >= MAX_MESSAGE_BYTES - 1024) return encoded({});
  const { events, hasReadCells: _, ...answer } = given;
  return encoded(
    events === undefined ? { answer, appliesMappings: true } : { answer: { ...answer, body: '{}' }, isStream: true },
  );
}

/** @param events those that follow the reply, if it announces a stream @throws MalformedError */
export function decodeReply(bytes: Uint8Array, events?: AsyncIterable<object>): Answer | undefined {
  const { answer, busy, isStream, appliesMappings } = decodeChecked(bytes, replySchema, REPLY);
  if (busy === true) return ALL_BUSY;
  if (answer !== undefined && appliesMappings !== true && isStream !== true)
    return { ...answer, ignoresMappings: true };
  return isStream === true && answer?.status === 200 ? events && { ...answer, body: '', events } : answer;
}

export function jsonObjectIn(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return isRecord(value) ? value : undefined;
  } catch {
    return undefined;
  }
}
