import { z } from 'zod';
import { decodeChecked, encodeChecked } from '../../codec/index.ts';

/**
 * A reply. Its frame has one byte for the kind, then the bytes of the handler (`ok`) or DAG-CBOR `{code, message}`. The overlay itself uses the
 * codes `busy` and `too-large`; handlers have others, such as `not-here`.
 */
export type Reply =
  | { readonly kind: 'ok'; readonly bytes: Uint8Array }
  | { readonly kind: 'refused'; readonly code: string; readonly message: string }
  | { readonly kind: 'failed'; readonly message: string };

/** Bytes of a reply in addition to those of the handler: the kind. */
export const replyOverheadBytes = 1;

/** Size of a refusal, which is allowed even if the caller expects a smaller reply. */
export const MAX_REFUSAL_BYTES = 1024;

const okByte = 0;
const refusedByte = 1;
const failedByte = 2;

const reason = z.object({ code: z.string().max(64), message: z.string().max(300) });
const limit = { what: 'refusal', maxBytes: MAX_REFUSAL_BYTES } as const;

export function encodeReply(reply: Reply): Uint8Array {
  switch (reply.kind) {
    case 'ok':
      return tagged(okByte, reply.bytes);
    case 'refused':
      return tagged(refusedByte, encodeReason(reply.code, reply.message));
    case 'failed':
      return tagged(failedByte, encodeReason('', reply.message));
  }
}

/** @throws MalformedError */
export function decodeReply(frame: Uint8Array): Reply {
  const body = frame.subarray(1);
  if (frame[0] === okByte) return { kind: 'ok', bytes: body };
  const { code, message } = decodeChecked(body, reason, limit);
  return frame[0] === refusedByte ? { kind: 'refused', code, message } : { kind: 'failed', message };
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
