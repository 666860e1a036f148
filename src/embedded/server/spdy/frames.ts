/** Reads and writes the SPDY/3.1 frames that `kubectl port-forward` uses (draft-mbelshe-httpbis-spdy-00, 2.2). */
import { SpdyError } from './error.ts';

export type Frame =
  | { readonly type: 'data'; readonly stream: number; readonly last: boolean; readonly bytes: Buffer }
  | { readonly type: 'open'; readonly stream: number; readonly last: boolean; readonly headers: Buffer }
  | { readonly type: 'reset'; readonly stream: number }
  | { readonly type: 'ping'; readonly id: number }
  | { readonly type: 'goaway' }
  /** Ignored frames: settings and window updates, since kubectl does not use flow control. */
  | { readonly type: 'other' };

const SYN_STREAM = 1;
const SYN_REPLY = 2;
const RST_STREAM = 3;
const PING = 6;
const GOAWAY = 7;

const FIN = 1;
const CANCEL = 5;
const HEADER_BYTES = 8;
/** Maximum frame size. kubectl sends 32 KiB at a time. */
const MAX_FRAME_BYTES = 1024 * 1024;
const STREAM_ID_MASK = 0x7fff_ffff;

/** @throws SpdyError if a frame is malformed or too long */
export async function* readFrames(source: AsyncIterable<Buffer>): AsyncGenerator<Frame> {
  let waiting: Buffer[] = [];
  let size = 0;
  let wanted = HEADER_BYTES;
  for await (const chunk of source) {
    waiting.push(chunk);
    size += chunk.length;
    if (size < wanted) continue;
    let bytes = Buffer.concat(waiting);
    for (wanted = HEADER_BYTES; bytes.length >= HEADER_BYTES; wanted = HEADER_BYTES) {
      const length = bytes.readUIntBE(5, 3);
      if (length > MAX_FRAME_BYTES) throw new SpdyError(`a frame of ${length} bytes is too long`);
      wanted = HEADER_BYTES + length;
      if (bytes.length < wanted) break;
      yield parse(bytes, bytes.subarray(HEADER_BYTES, wanted));
      bytes = bytes.subarray(wanted);
    }
    waiting = [bytes];
    size = bytes.length;
  }
}

function parse(head: Buffer, body: Buffer): Frame {
  const last = ((head[4] ?? 0) & FIN) !== 0;
  const first = head.readUInt32BE(0);
  if (first <= STREAM_ID_MASK) return { type: 'data', stream: first, last, bytes: body };
  if (head.readUInt16BE(0) !== 0x8003) throw new SpdyError('this is not SPDY/3');
  const type = head.readUInt16BE(2);
  const need = type === SYN_STREAM ? 10 : type === RST_STREAM ? 8 : type === PING ? 4 : 0;
  if (body.length < need) throw new SpdyError(`a frame of type ${type} ends too early`);
  switch (type) {
    case SYN_STREAM:
      return { type: 'open', stream: body.readUInt32BE(0) & STREAM_ID_MASK, last, headers: body.subarray(10) };
    case RST_STREAM:
      return { type: 'reset', stream: body.readUInt32BE(0) & STREAM_ID_MASK };
    case PING:
      return { type: 'ping', id: body.readUInt32BE(0) };
    case GOAWAY:
      return { type: 'goaway' };
    default:
      return { type: 'other' };
  }
}

function control(type: number, body: Buffer): Buffer {
  const head = Buffer.alloc(HEADER_BYTES);
  head.writeUInt16BE(0x8003, 0);
  head.writeUInt16BE(type, 2);
  head.writeUIntBE(body.length, 5, 3);
  return Buffer.concat([head, body]);
}

const numbers = (...all: readonly number[]): Buffer => {
  const bytes = Buffer.alloc(all.length * 4);
  for (const [at, value] of all.entries()) bytes.writeUInt32BE(value, at * 4);
  return bytes;
};

export const replyFrame = (stream: number, headers: Buffer): Buffer =>
  control(SYN_REPLY, Buffer.concat([numbers(stream), headers]));

export const resetFrame = (stream: number): Buffer => control(RST_STREAM, numbers(stream, CANCEL));

export const pingFrame = (id: number): Buffer => control(PING, numbers(id));

/** The header of a data frame. */
export function dataHeader(stream: number, length: number, last: boolean): Buffer {
  const head = Buffer.alloc(HEADER_BYTES);
  head.writeUInt32BE(stream, 0);
  head[4] = last ? FIN : 0;
  head.writeUIntBE(length, 5, 3);
  return head;
}
