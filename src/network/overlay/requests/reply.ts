import { z } from 'zod';
import { decodeChecked, encodeChecked } from '../../../lib/codec/index.ts';

/**
 * A reply. Its frame has one byte for the kind, then the bytes of the handler (`ok`) or DAG-CBOR `{code, message}`. The overlay itself uses the
 * codes `busy` and `too-large`; handlers have others, such as `not-here`.
 */
export type Reply =
  | { readonly kind: 'ok'; readonly bytes: Uint8Array }
  | { readonly kind: 'refused'; readonly code: string; readonly message: string }
  | { readonly kind: 'failed'; readonly message: string };

/** Bytes of a reply in addition to those of the handler: the kind. */
export const REPLY_OVERHEAD_BYTES = 1;

/** Size of a refusal, which is allowed even if the caller expects a smaller reply. */
export const MAX_REFUSAL_BYTES = 1024;

const OK = 0;
const REFUSED = 1;
const FAILED = 2;

const reason = z.object({ code: z.string().max(64), message: z.string().max(300) });
const limit = { what: 'refusal', maxBytes: MAX_REFUSAL_BYTES } as const;

export function encodeReply(reply: Reply): Uint8Array {
  switch (reply.kind) {
    case 'ok':
      return tagged(OK, reply.bytes);
    case 'refused':
      return tagged(REFUSED, encodeReason(reply.code, reply.message));
    case 'failed':
      return tagged(FAILED, encodeReason('', reply.message));
  }
}

/** @throws MalformedError */
export function decodeReply(frame: Uint8Array): Reply {
  const body = frame.subarray(1);
  if (frame[0] === OK) return { kind: 'ok', bytes: body };
  const { code, message } = decodeChecked(body, reason, limit);
  return frame[0] === REFUSED ? { kind: 'refused', code, message } : { kind: 'failed', message };
}

function encodeReason(code: string, message: string): Uint8Array {
  return encodeChecked({ code: code.slice(0, 64), message: message.slice(0, 300) }, reason, {
    ...limit,
    maxBytes: 4096,
  });
}

function tagged(tag: number, body: Uint8Array): Uint8Array {
  const frame = new Uint8Array(1 + body.byteLength);
  frame[0] = tag;
  frame.set(body, 1);
  return frame;
}
